/* hot_keys: the keys that a table or a global index is asked for most, as all its replicas tell
 * them. */
#ifndef TC_CLI_INSPECT_HOT_KEYS_H
#define TC_CLI_INSPECT_HOT_KEYS_H

#include "admin/records.h"

/* name: TABLE or TABLE/INDEX. Returns the exit status; why there is nothing to tell stands on
 * stderr. */
int hot_keys_print(struct cluster *c, const struct records *records, const char *name);

#endif
