/* table: creates additional tables through the API, with the keys pk and sk. */
#ifndef TC_SIM_SUITE_TABLE_H
#define TC_SIM_SUITE_TABLE_H

#include "sim/suite/client/client.h"

/* Create a table and call on_active once it is ACTIVE. `name` must remain valid until then. */
void suite_table_create(struct suite *s, const char *name, void (*on_active)(struct suite *s));
/* Poll a table that is being created, and call on_active once it is ACTIVE. */
void suite_table_await(struct suite *s, const char *name, void (*on_active)(struct suite *s));

#endif
