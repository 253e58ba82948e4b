/* The steps of shell_view_init. Each fills one part of the snapshot from the reports and records.
 */
#ifndef TC_SERVICES_AUTOADMIN_SHELL_OBSERVE_PRIVATE_H
#define TC_SERVICES_AUTOADMIN_SHELL_OBSERVE_PRIVATE_H

#include "shell_observe.h"

/* ---- shell_observe_nodes.c */
/* Add every configured node and its replicas. An unreachable node gets its name from the directory.
 */
void shell_view_add_nodes(struct shell_view *v, const struct catalog *system,
                          const struct shell_limits *limits);
void shell_view_add_system(struct shell_view *v, const struct catalog *system);

/* ---- shell_observe_records.c */
/* These return false if a record cannot be unpacked, in which case nothing may be planned. */
bool shell_view_unpack_tables(struct shell_view *v);
bool shell_view_unpack_partitions(struct shell_view *v);
/* Move requests refer to nodes, so the nodes must have been added first. */
void shell_view_add_orders(struct shell_view *v);
void shell_view_add_dropped(struct shell_view *v);
/* Return the first eight bytes of a storage key as a big-endian number. */
uint64_t shell_view_hash(ProtobufCBinaryData key);

#endif
