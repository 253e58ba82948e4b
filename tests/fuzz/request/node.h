/* The fuzzer's back end: one real store on a simulated disk, in virtual time, with one
 * single-replica group per table and global index. node.c replaces the calls of lib/cluster/route,
 * and catalog.c replaces memds and autoadmin. Single-threaded; only one node exists at a time. */
#ifndef TC_FUZZ_REQUEST_NODE_H
#define TC_FUZZ_REQUEST_NODE_H

#include "cluster/route/route.h"

/* Start with an empty store that has the system group. */
void node_open(void);
void node_close(void);
/* Run until every call has completed. */
void node_run(void);
/* Also let some time pass, so that earlier writes reach the global indexes. */
void node_settle(void);
/* The group has the id of its table. */
void node_create_group(uint64_t table_id, struct tc_slice schema);
void node_call(struct route_call *c, uint64_t delay_ns);

/* Store the records that streams and this Kinesis destination require. */
void catalog_allow_captures(const char *kinesis_arn);
/* An item was stored in the system table. */
void catalog_observe(struct tc_slice item);
/* Create the groups of new tables and make them ACTIVE. Not from a callback. */
void catalog_activate(void);
void catalog_clear(void);

#endif
