/* Decodes table records. The results belong to the arena, which must have room for them. */
#ifndef TC_ENGINE_SYSTEM_TABLES_H
#define TC_ENGINE_SYSTEM_TABLES_H

#include "engine/system/records.h"
#include "proto/table.pb-c.h"

struct catalog_tables {
    Tercet__Pb__TableDescriptor **at;
    struct tc_slice *names; /* of the records; a tombstone's differs from that of its table */
    size_t count;
    const char *damaged; /* the name of the first record that cannot be decoded, or NULL */
};

/* Errors: TC_ENOTFOUND (the version is 0), TC_ECORRUPT. Both set *ret_table to NULL. */
TC_MUST_USE tc_err catalog_decode_table(const struct system_record *record, struct tc_arena *arena,
                                        Tercet__Pb__TableDescriptor **ret_table);
/* After TC_ECORRUPT, *ret_tables holds all the intact tables. A caller that continues with them
 * must report `damaged`, and must not conclude that any table is absent. */
TC_MUST_USE tc_err catalog_decode_tables(const struct catalog_records *records,
                                         struct tc_arena *arena, struct catalog_tables *ret_tables);

#endif
