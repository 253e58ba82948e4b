/* past, private: what its files share. */
#ifndef TC_RESTORE_PAST_PRIVATE_H
#define TC_RESTORE_PAST_PRIVATE_H

#include "base/map.h"
#include "core/txn/txn.h"
#include "restore/past/past.h"
#include "scrub/pass/lineage.h"

struct past {
    const struct pass_env *env;
    const struct pass_nodes *nodes;
    uint64_t at_ms;
    struct tc_buf tables;    /* Tercet__Pb__TableDescriptor *[] */
    past_locked_key *locked; /* NULL: nobody listens */
    void *locked_user;
};

/* The table's groups at the moment, once the archive has all of it. */
TC_MUST_USE tc_err past__lineage(struct past *p, const Tercet__Pb__TableDescriptor *d,
                                 struct lineage **ret_lineage, struct tc_buf *ret_why);

/* past_locks.c: items of one table that were locked at the moment, by key. Their group does not
 * know what became of the transaction; the one of its first item does. */
struct past_locked {
    struct tc_buf lock;    /* the row */
    struct txn_lock words; /* of it, decoded */
    bool decided;          /* it is known what became of the transaction */
    bool committed;        /* by then: what follows took the item's place */
    struct tc_buf before;  /* the item as it stood there; empty: none did */
};
/* Take the locks among a family's rows, and tell who listens. */
TC_MUST_USE tc_err past__locks_take(const struct past *p, struct tc_map *locks,
                                    struct reference *rows);
/* Look in the family's rows, of home_table_id, for what became of the transactions of locks of
 * table_id that have their home there. Errors: an outcome cannot be read. */
TC_MUST_USE tc_err past__locks_decide(struct tc_map *locks, uint64_t table_id,
                                      uint64_t home_table_id, const struct lineage *m,
                                      struct reference *rows);
/* The same for all that are not decided yet, wherever their homes are. */
TC_MUST_USE tc_err past__locks_decide_all(struct past *p, struct tc_map *locks, uint64_t table_id,
                                          struct tc_buf *ret_why);
void past__locks_free(struct tc_map *locks);

#endif
