/* Arguments in hexadecimal. */
#ifndef TC_CLI_COMMON_HEX_H
#define TC_CLI_COMMON_HEX_H

#include "base/buf.h"

/* Append the bytes. Return false unless `text` is one or more pairs of hexadecimal digits. */
bool hex_parse(const char *text, struct tc_buf *out);

#endif
