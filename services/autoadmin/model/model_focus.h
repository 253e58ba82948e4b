/* Chooses the tables and groups that one round examines, which is the round's focus.
 *
 * Every round takes the tables whose records have changed or that are being created, changed or
 * deleted, the groups that may need healing, and the subjects of move requests and dropped ids. A
 * survey is a round that also takes what can wait: tables that may need a split or a schema, groups
 * that could improve the balance, and the next tables of the pass. The pass visits every table at a
 * limited rate. It records item counts, and finds what no change announces, such as cold groups.
 *
 * Each source has a limit per round and takes its entries in turn, so a round's work is bounded.
 */
#ifndef TC_SERVICES_AUTOADMIN_MODEL_FOCUS_H
#define TC_SERVICES_AUTOADMIN_MODEL_FOCUS_H

#include "model.h"

enum {
    MODEL_FOCUS_TABLES = 256,     /* from each queue of tables */
    MODEL_FOCUS_GROUPS = 4096,    /* the groups of those tables; the last table may exceed this */
    MODEL_PASS_GROUPS_PER_S = 64, /* plus one per node */
};

struct model_focus_request {
    bool system; /* examine the system group even if it needs nothing */
    bool survey;
    bool balance; /* look for groups to balance, even if this is no survey */
    uint64_t count_interval_ns;
    uint64_t now_ns;
};

struct model_focus_table {
    struct model_table *table;
    bool whole;   /* all its groups are in the focus */
    bool counted; /* its item count is due */
    bool passed;  /* the pass is visiting it */
};

struct model_focus {
    struct model_focus_table *tables;
    size_t table_count;
    struct model_group **groups; /* sorted by id */
    size_t group_count;
    bool pass_began;
    bool pass_ended;
    struct tc_buf table_memory, group_memory;
};

/* Choose the focus. `s` must have the nodes, pace, move requests and dropped ids. Its nodes are
 * `nodes`, whose `rest` and `holdings` this overwrites. The model must be settled, and must not be
 * updated before model_focus_end. */
void model_focus_begin(struct model *m, const struct model_focus_request *q,
                       const struct plan_snapshot *s, struct plan_node *nodes,
                       struct model_focus *f);
/* Sum up the groups that are not in the focus. */
void model_focus_rest(struct model *m, const struct model_focus *f, struct plan_node *nodes,
                      struct plan_rest *ret_rest);
/* A zeroed focus is valid here. */
void model_focus_end(struct model_focus *f);

#endif
