/* memtable: the changes since a checkpoint, sorted by key (a B+ tree in an arena).
 *
 * One thread may change a table, or any number may read it. A node is valid until the next change.
 * Memory is released only when the table is freed. NULL is a valid empty table for reading.
 */
#ifndef TC_ENGINE_LSM_MEMTABLE_H
#define TC_ENGINE_LSM_MEMTABLE_H

#include "engine/lsm/format.h"

struct memtable;
struct memtable_node;

struct memtable *memtable_new(void);
void memtable_free(struct memtable *m);
size_t memtable_bytes(const struct memtable *m);

/* Record a newer entry for the key. If the key is in the table already, it keeps its `shadows`. A
 * deletion that shadows nothing removes the key instead. The key and the value are copied. */
void memtable_set(struct memtable *m, struct tc_slice key, const struct lsm_entry *e);

/* Like memtable_get, but a memtable_set of the same key that follows need not search again. For
 * threads, this counts as a change. */
const struct memtable_node *memtable_locate(struct memtable *m, struct tc_slice key);

/* These return NULL if there is no such node. */
const struct memtable_node *memtable_get(const struct memtable *m, struct tc_slice key);
const struct memtable_node *memtable_seek(const struct memtable *m, enum btree_seek how,
                                          struct tc_slice key);
const struct memtable_node *memtable_first(const struct memtable *m);
const struct memtable_node *memtable_next(const struct memtable_node *n);

struct tc_slice memtable_key(const struct memtable_node *n);
struct lsm_entry memtable_entry(const struct memtable_node *n);

#endif
