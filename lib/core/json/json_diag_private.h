/* Helpers that fill in a struct json_diag, used by the json_item reader. */
#ifndef TC_CORE_JSON_DIAG_PRIVATE_H
#define TC_CORE_JSON_DIAG_PRIVATE_H

#include "core/json/json_item.h"

/* Replace the message. */
void json__diag_set(struct json_diag *d, enum json_diag_kind kind, const char *text);
/* Append to the message, truncating at a character boundary if it does not fit. */
void json__diag_add(struct json_diag *d, struct tc_slice text);

#endif
