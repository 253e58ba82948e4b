/* restore_groups: the groups that an archive holds, one after the other, into a store that serves
 * nobody yet. The system's own group comes first, for it says which others there are.
 *
 * Threads: one; blocks. Memory: one reference replica at a time, and the records of all tables.
 */
#ifndef TC_RECOVERY_RESTORE_GROUPS_H
#define TC_RECOVERY_RESTORE_GROUPS_H

#include "proto/common.pb-c.h"
#include "proto/table.pb-c.h"
#include "scrub/pass/pass.h"

struct archive_tails;
struct reference;
struct store;

/* What became of one group. */
struct restore_told {
    uint64_t group_id;
    const char *table;
    const char *why; /* it is not back; NULL: it is */
    uint64_t items;  /* 0 in a global index, whose rows are its table's */
    uint64_t bytes;
    bool is_new; /* it is empty, because it was too young to have an archive */
    uint64_t
        sealed_ms; /* why: a split or merge ended it then, and its successors are not on record */
};

struct restore_groups {
    struct objstore *archive;
    struct archive_tails *tails; /* of its bundles */
    struct tc_fs *fs;
    const char *dir; /* for scratch files; must exist */
    struct store *store;
    uint64_t at_ms; /* UINT64_MAX: each group to the end of its archive */
    /* A group without an archive is restored empty if its table was created just before the
     * archive ends. Otherwise, and if this is false, it is lost. */
    bool may_be_new;
    uint64_t complete_ms; /* the archive is known to be complete up to then; 0: not known */
    /* NULL: every group. */
    bool (*is_wanted)(void *user, uint64_t group_id);
    /* Before a group is brought: it may be given entries that are not in the archive yet. NULL:
     * none. Errors end this group. */
    tc_err (*goes_on)(void *user, const Tercet__Pb__Partition *p, const char *table,
                      struct reference *from);
    void (*told)(void *user, const struct restore_told *t);
    void *user;
    /* What the system tables say, after restore_groups_system. */
    struct tc_buf partitions; /* Tercet__Pb__Partition *[] */
    struct tc_buf tables;     /* Tercet__Pb__TableDescriptor *[] */
    uint64_t end_ms;          /* the newest archived write of the system group */
    bool is_young;            /* private: these groups may have no archive yet */
    bool counts;              /* private: these groups hold items */
};

/* False: without them there is no more; told was called. */
bool restore_groups_system(struct restore_groups *r);
/* Restore the system group later, if is_wanted rejected it during restore_groups_system. */
bool restore_groups_bring_system(struct restore_groups *r);
size_t restore_groups_table_count(const struct restore_groups *r);
const Tercet__Pb__TableDescriptor *restore_groups_table(const struct restore_groups *r, size_t i);
/* All groups of the table and its global indexes. False: one is not back; the others are tried. */
bool restore_groups_bring(struct restore_groups *r, const Tercet__Pb__TableDescriptor *d);
void restore_groups_deinit(struct restore_groups *r);

#endif
