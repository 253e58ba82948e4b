/* Searches the archived logs of a running cluster for torn transactions (torn.h).
 *
 * Calls block. `why` must be empty, and receives a description of a failure. */
#ifndef TC_RESTORE_TORN_SEARCH_H
#define TC_RESTORE_TORN_SEARCH_H

#include "proto/table.pb-c.h"
#include "restore/torn/torn.h"
#include "scrub/run/run.h"

struct torn_search {
    const struct scrub_env *env;
    const struct scrub_nodes *nodes;
    Tercet__Pb__TableDescriptor **tables;
    size_t table_count;
    /* No earlier write was lost. The search raises this to the time from which it is complete, if
     * some logs do not reach back that far. */
    uint64_t since_ms;
    uint64_t until_ms;
    /* Optional. Called with env->user when tables[table] is archived up to until_ms, with the time
     * of its newest entry. An error ends the search. */
    tc_err (*on_archived)(void *user, size_t table, uint64_t newest_ms, struct tc_buf *why);
    bool is_partial;    /* the search has raised since_ms */
    struct torn result; /* the caller calls torn_deinit, also after an error */
};

/* Wait until the logs are archived up to until_ms, and set s->result.
 *   Errors   TC_ELIMIT  the result does not fit in memory; those of lineage_open */
TC_MUST_USE tc_err torn_search_run(struct torn_search *s, struct tc_buf *why);
/* Set `before` in the result's items of one table. This needs scratch space in env->dir.
 *   Errors   those of lineage_next */
TC_MUST_USE tc_err torn_search_read_items(struct torn_search *s,
                                          const Tercet__Pb__TableDescriptor *d, struct tc_buf *why);

#endif
