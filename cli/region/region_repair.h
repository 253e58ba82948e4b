/* `tercet region compare` and `tercet region repair`, for an item that differs between regions. */
#ifndef TC_CLI_REGION_REGION_REPAIR_H
#define TC_CLI_REGION_REGION_REPAIR_H

#include "region_view.h"

/* Print each region's current copy of the item. Return false if one could not be read. */
bool region_compare(struct region_view *v, const char *table, const char *key, bool json);
/* Have the region `from` write the item, or its absence, with a new version. `key` is a storage key
 * in hexadecimal. On failure, print the reason and return false. */
bool region_repair(struct region_view *v, const char *table, const char *key, const char *from);

#endif
