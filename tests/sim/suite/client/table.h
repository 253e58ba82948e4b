/* table: one more table for clients, with the keys pk and sk; created as a client does it. */
#ifndef TC_SIM_SUITE_TABLE_H
#define TC_SIM_SUITE_TABLE_H

#include "sim/suite/client/client.h"

/* opened is called once, when it serves. The name outlives the call. */
void suite_table_create(struct suite *s, const char *name, void (*on_active)(struct suite *s));
/* Ask until the table is ACTIVE; one that is being created is waited for. */
void suite_table_await(struct suite *s, const char *name, void (*on_active)(struct suite *s));

#endif
