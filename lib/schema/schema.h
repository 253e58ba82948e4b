/* schema: converts a table record into the index schema (core/index) that storage groups use.
 *
 * The schema of a table's groups lists all local indexes and the global indexes that are not being
 * deleted. A global index added to an existing table is listed once its backfill starts. The schema
 * of a global index's groups holds only the table's key and the fact that they store an index.
 * That of a vector index also holds its definition.
 *
 * The functions do no I/O and keep no state. The names in a schema point into the table record.
 */
#ifndef TC_SCHEMA_H
#define TC_SCHEMA_H

#include "core/index/index.h"
#include "proto/table.pb-c.h"

/* Build the schema for the table's groups. A schema version of 0 in the record is treated as 1.
 *    Errors   TC_EINVAL  the record exceeds a limit or has an invalid key definition */
TC_MUST_USE tc_err schema_of_table(const Tercet__Pb__TableDescriptor *d,
                                   struct index_schema *ret_schema);
/* Build a schema that contains only this index, for the router's reads. The table's groups need not
 * know the index yet.
 *    Errors   TC_EINVAL  as for schema_of_table */
TC_MUST_USE tc_err schema_of_index(const Tercet__Pb__TableDescriptor *d,
                                   const Tercet__Pb__IndexDescriptor *index,
                                   struct index_schema *ret_schema);

/* Append the encoded schema for the table's groups. Appends nothing if the table has never had an
 * index, a TTL attribute or a capture. */
TC_MUST_USE tc_err schema_append_table(const Tercet__Pb__TableDescriptor *d, struct tc_buf *out);
/* Append the encoded schema for the groups of one of the table's global indexes. A vector index
 * must have its table id. */
TC_MUST_USE tc_err schema_append_index(const Tercet__Pb__TableDescriptor *d,
                                       const Tercet__Pb__IndexDescriptor *index,
                                       struct tc_buf *out);

/* Append the storage key of an item of the table.
 *    Errors   TC_EINVAL  a key attribute is missing, or has the wrong type or an invalid size */
TC_MUST_USE tc_err schema_key_of_item(const Tercet__Pb__TableDescriptor *d, struct tc_slice item,
                                      struct tc_buf *out);

/* Return true if the index belongs in the schema of the table's groups. */
bool schema_has_index(const Tercet__Pb__TableDescriptor *d,
                      const Tercet__Pb__IndexDescriptor *index);

#endif
