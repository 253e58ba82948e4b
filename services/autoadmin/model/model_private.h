/* Functions shared between the files of the model. */
#ifndef TC_SERVICES_AUTOADMIN_MODEL_PRIVATE_H
#define TC_SERVICES_AUTOADMIN_MODEL_PRIVATE_H

#include "model.h"

static inline struct model_group *model__linked(const struct model *m, uint32_t link) {
    return link ? &m->groups[link - 1] : NULL;
}

static inline void model__unmark(struct model_group *g, unsigned marks) {
    g->marks = (uint8_t)(g->marks & ~marks);
}

/* ---- model_groups.c */
/* Find or add the group. This invalidates pointers to other groups. */
struct model_group *model__add_group(struct model *m, uint64_t group_id, uint64_t table_id);
/* Remove a group that has neither a record nor a replica. */
void model__remove_group(struct model *m, struct model_group *g);
void model__set_table_id(struct model *m, struct model_group *g, uint64_t table_id);
/* Have model_settle check the group. */
void model__touch(struct model *m, struct model_group *g);
struct model_owner *model__owner(const struct model *m, uint64_t table_id);
/* Set or, if t is NULL, clear the table to which an id belongs. */
void model__set_owner(struct model *m, uint64_t table_id, struct model_table *t);
void model__free_groups(struct model *m);

/* ---- model_needs.c: what the census says about a group. Unreachable nodes do not count. */
/* Return the replica that leads, or NULL. */
const struct model_replica *model__leader(const struct model *m, const struct model_group *g);
/* Add the group to the totals of the model and its nodes (sign 1), or take it out (sign -1). */
void model__account(struct model *m, const struct model_group *g, int sign);
/* Return true if the placement record is of another epoch than the leader. */
bool model__has_old_record(const struct model *m, const struct model_group *g);
/* Return true if healing may have something to do for the group. */
bool model__is_troubled(const struct model *m, const struct model_group *g);
/* Return true if the group may need something that is planned for its whole table. */
bool model__needs_table(const struct model *m, const struct model_group *g);

/* ---- model_holdings.c */
/* Return an upper bound on the size of the group's items. */
uint64_t model__bytes(const struct model_replica *leader);
/* The part of model__account that concerns the nodes' holdings, and depends on the table id. */
void model__account_holdings(struct model *m, const struct model_group *g, int sign);
/* This visits the groups with the id only if the value changes. */
void model__set_provisioned(struct model *m, uint64_t table_id, uint32_t provisioned);

/* ---- model_placement.c */
TC_MUST_USE tc_err model__put_placement(struct model *m, const struct system_record *r);
void model__delete_placement(struct model *m, struct model_group *g);
void model__free_shared(struct model_shared *s);

/* ---- model_tables.c */
/* Update *t, which is NULL for a new table, from its record. The record must outlive its use. */
TC_MUST_USE tc_err model__put_table(struct model *m, struct model_table **t,
                                    const struct system_record *r);
void model__delete_table(struct model *m, struct model_table *t);
/* Have the next survey examine the table, unless it is already queued. */
void model__watch_table(struct model *m, struct model_table *t);

/* ---- model_records.c */
void model__free_records(struct model *m);

#endif
