/* The console's static files: its pages, the libraries under /vendor and the manual under /docs. */
#ifndef TC_CONSOLE_ASSETS_H
#define TC_CONSOLE_ASSETS_H

#include "base/buf.h"

/* Append the file at a URL's path to `out` and return its media type, or return NULL if there is no
 * such file. Unless `directory` is empty, the files in it override the built-in ones. */
const char *assets_get(const char *directory, struct tc_slice path, struct tc_buf *out);

#endif
