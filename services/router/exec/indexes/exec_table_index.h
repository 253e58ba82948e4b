/* Applies index changes to a table record, with the conventions of exec_settings.h. */
#ifndef TC_ROUTER_EXEC_TABLE_INDEX_H
#define TC_ROUTER_EXEC_TABLE_INDEX_H

#include "router/exec/tables/exec_table.h"

#include "schema/schema.h"

#define EXEC_INVALID_VALUES "One or more parameter values were invalid: "

/* Return "S", "N" or "B", the type that AttributeDefinitions gives to a key attribute. */
const char *exec__attribute_type(const struct api_list *definitions, struct tc_slice name);
/* Add an index in the CREATING state. The caller has checked that its name is unused and its keys
 * are defined. On error, `d` must not be stored. */
enum api_error exec__index_add(const struct exec_settings *c, const struct api_index *requested,
                               bool global, const struct api_list *definitions,
                               Tercet__Pb__TableDescriptor *d);
/* Add all indexes of a new table. */
enum api_error exec__add_indexes(const struct exec_settings *c, const struct api_create_table *in,
                                 Tercet__Pb__TableDescriptor *d);

/* ---- exec_table_index_change.c */
/* Apply GlobalSecondaryIndexUpdates. Call this after any change of the table's billing mode. */
enum api_error exec__change_indexes(const struct exec_settings *c,
                                    const struct api_update_table *in,
                                    Tercet__Pb__TableDescriptor *d);
/* Return true if the request's only index update deletes an index that is still backfilling. That
 * is allowed even while the table is UPDATING. */
bool exec__deletes_new_index(const struct api_update_table *in,
                             const Tercet__Pb__TableDescriptor *d);

/* ---- exec_index_throughput.c */
enum api_error exec__index_set_units(const struct exec_settings *c,
                                     const struct api_throughput *requested,
                                     Tercet__Pb__IndexDescriptor *x);
/* Set the index's on-demand maximums and warm throughput. `maxima` and `warm` may each be NULL.
 * `on_demand` is true if the table uses on-demand billing. A maximum of -1 removes the existing
 * maximum, so it is invalid if `creating` is set. */
enum api_error exec__index_set_limits(const struct exec_settings *c,
                                      const struct api_on_demand *maxima,
                                      const struct api_warm *warm, bool on_demand, bool creating,
                                      Tercet__Pb__IndexDescriptor *x);
/* Return the index's warm throughput. */
uint64_t exec__index_warm_read(const Tercet__Pb__IndexDescriptor *x, bool on_demand);
uint64_t exec__index_warm_write(const Tercet__Pb__IndexDescriptor *x, bool on_demand);

/* ---- exec_describe_index.c */
/* Add the indexes and attribute definitions to a description, using the request's arena. `count`
 * may be NULL. */
void exec__describe_indexes(struct exec_op *op, const Tercet__Pb__TableDescriptor *d,
                            const Tercet__Pb__TableCount *count, struct api_table_description *t);

#endif
