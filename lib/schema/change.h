/* Changes to a table record that both routers and replicators make. The functions are pure, and do
 * not allocate. */
#ifndef TC_SCHEMA_CHANGE_H
#define TC_SCHEMA_CHANGE_H

#include "base/slice.h"
#include "proto/table.pb-c.h"

enum {
    SCHEMA_UUID_BYTES = 37, /* with the terminating NUL */
};

/* Format the TableId of a new table. */
void schema_format_uuid(const uint8_t random[16], char ret_text[SCHEMA_UUID_BYTES]);
/* Mark the table DELETING. Autoadmin then drops its partitions and its record. */
void schema_delete_table(Tercet__Pb__TableDescriptor *d);

/* Return the warm throughput, which is the highest that was ever provisioned or requested. */
uint64_t schema_warm_read(const Tercet__Pb__TableDescriptor *d);
uint64_t schema_warm_write(const Tercet__Pb__TableDescriptor *d);
/* Raise the warm throughput to at least these values. Call this before changing the billing mode or
 * the provisioned throughput. */
void schema_raise_warm(Tercet__Pb__TableDescriptor *d, uint64_t reads, uint64_t writes);

/* Return the index with this name, or NULL. */
Tercet__Pb__IndexDescriptor *schema_find_index(const Tercet__Pb__TableDescriptor *d,
                                               struct tc_slice name);
/* Reserve the id for a new index. */
uint32_t schema_take_index_id(Tercet__Pb__TableDescriptor *d);
/* Mark a global index DELETING. Autoadmin first removes it from the schema of the table's groups,
 * and then drops its own groups. */
void schema_delete_index(Tercet__Pb__TableDescriptor *d, Tercet__Pb__IndexDescriptor *x);

#endif
