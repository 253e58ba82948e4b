/* The most accessed keys of a table or global index, summed over all its replicas. */
#ifndef TC_CLI_INSPECT_HOT_KEYS_H
#define TC_CLI_INSPECT_HOT_KEYS_H

#include "cluster/admin/records.h"

/* `name` is TABLE or TABLE/INDEX. Returns the exit status; errors go to standard error. */
int hot_keys_print(struct cluster *c, const struct records *records, const char *name, bool json);

#endif
