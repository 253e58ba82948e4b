/* past, private: what its files share. */
#ifndef TC_RESTORE_PAST_PRIVATE_H
#define TC_RESTORE_PAST_PRIVATE_H

#include "base/map.h"
#include "core/txn/txn.h"
#include "restore/past/past.h"
#include "scrub/pass/lineage.h"

#define PAST__NO_ARCHIVE "no archive is configured: give tercet-backup --archive"

struct past {
    const struct pass_env *env;
    const struct pass_nodes *nodes;
    uint64_t at_ms;
    struct tc_buf tables;             /* Tercet__Pb__TableDescriptor *[] */
    bool has_tables;                  /* the system tables have been read */
    Tercet__Pb__BackupRecord *backup; /* NULL: a point in time */
    Tercet__Pb__RestorePlan *plan;    /* that is followed; NULL: manifests are read */
    Tercet__Pb__RestorePlan *draft;   /* that past_items fills in; NULL: none */
    struct past_totals totals;
    past_locked_key *locked; /* NULL: nobody listens */
    void *locked_user;
    past_visit *alternative; /* NULL: not reported */
    void *alternative_user;
};

/* past.c */
struct past *past__new(const struct pass_env *env, const struct pass_nodes *nodes, uint64_t at_ms);
size_t past__table_count(const struct past *p);
Tercet__Pb__TableDescriptor *past__table_at(const struct past *p, size_t i);
/* Read the table records as of the restore point, unless that has been done. */
TC_MUST_USE tc_err past__read_tables(struct past *p, struct tc_buf *ret_why);
/* The table's groups at the moment, once the archive has all of it. */
TC_MUST_USE tc_err past__lineage(struct past *p, const Tercet__Pb__TableDescriptor *d,
                                 struct lineage **ret_lineage, struct tc_buf *ret_why);

/* past_locks.c: items of one table that were locked at the moment, by key. Their group does not
 * know what became of the transaction; the one of its first item does. */
struct past_locked {
    struct tc_buf lock;    /* the row */
    struct txn_lock words; /* of it, decoded */
    bool decided;          /* it is known what became of the transaction */
    bool orphaned;         /* the archive lacks the history of the group that decided it */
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
/* The same for all that are not decided yet, wherever their homes are. A lock whose home cannot be
 * read becomes orphaned. */
TC_MUST_USE tc_err past__locks_decide_all(struct past *p, struct tc_map *locks, uint64_t table_id,
                                          struct tc_buf *ret_why);
void past__locks_free(struct tc_map *locks);

/* past_orphans.c: decide the orphaned locks by the table's own log after the restore point.
 *   Errors   TC_ENOTFOUND  that log does not show the outcome; those of lineage_follow */
TC_MUST_USE tc_err past__orphans_decide(const struct past *p, uint64_t table_id,
                                        struct tc_map *locks, struct lineage *m,
                                        struct tc_buf *ret_why);

/* past_backup.c */
/* Decide all locks as the plan says. */
void past__plan_decide(const Tercet__Pb__RestorePlan *plan, struct tc_map *locks);
/* After a complete walk: fill in the draft, and compare the totals with the backup's. */
TC_MUST_USE tc_err past__backup_finish(struct past *p, const struct lineage *m,
                                       const struct tc_map *locks, struct tc_buf *ret_why);

#endif
