/* lineage, inside: the groups that it knows. */
#ifndef TC_SCRUB_PASS_LINEAGE_PRIVATE_H
#define TC_SCRUB_PASS_LINEAGE_PRIVATE_H

#include "scrub/pass/archive_private.h"
#include "scrub/pass/lineage.h"

struct lineage__group {
    struct archive_manifest m; /* of segments and snapshots only what is to be read */
    uint64_t end;              /* the last entry that is */
    uint64_t log_end;          /* the last entry before the first one that is after the moment */
    bool has_writes;           /* its own log has a write up to the moment */
    bool was_read;             /* as part of a family that was handed out */
    bool later;                /* its log goes on behind the moment */
    uint64_t next[2];          /* what it was split or merged into by the moment; 0: nothing */
    uint64_t left_group_id;   /* it was sealed for a merge, which that group's log has; 0: not so */
    uint64_t snapshots_below; /* those from this index on are damaged */
    bool placed;
    bool holds; /* at the moment it held a part of the table */
    bool given; /* and that was handed out */
    /* of the family that is being read */
    bool wanted; /* a part that was not given yet, or an ancestor that one needs */
    bool inside;
    struct reference *reference;
};

struct lineage {
    struct pass *p; /* reads objects, and notes what is wrong with them */
    uint64_t at_ms;
    bool as_archived; /* logs need not say that they are whole */
    bool retained;    /* as in lineage_config */
    bool planned;     /* its groups are those of a restore plan, and there are no others */
    const struct pass_nodes *nodes; /* NULL: as_archived */
    uint64_t table_id;
    uint64_t behind;    /* a group of which the archive may lack something; 0: none was met */
    struct tc_buf gone; /* uint64_t[]: on no node any more, so the archive has all of them */
    size_t count;
    struct lineage__group groups[LINEAGE_GROUPS_MAX];
};

/* ---- lineage.c */
struct lineage *lineage__new(const struct pass_env *env, uint64_t first_group_id, uint64_t at_ms);
/* Return err, and describe it in ret_why unless that has a text already. */
tc_err lineage__explain(const struct lineage *m, tc_err err, struct tc_buf *ret_why);

/* ---- lineage_groups.c */
/* What a log entry says about time and about the end of its group. */
struct lineage__ending {
    bool is_end; /* its group ends here */
    uint64_t next[2];
    uint64_t left_group_id; /* of a SEAL */
    uint64_t at_ms;         /* 0: the entry states no time that counts */
};
struct lineage__ending lineage__read_entry(const struct archive_entry *e);
/* The group, read from the archive if it is not known yet. After an error m->behind may be set. */
TC_MUST_USE tc_err lineage__group(struct lineage *m, uint64_t group_id,
                                  struct lineage__group **ret);
/* Read its manifest again, without the snapshots that are damaged. */
TC_MUST_USE tc_err lineage__reload(struct lineage *m, struct lineage__group *g);
/* Mark what held a part of the table: this group, what it became, or what it was made from. */
TC_MUST_USE tc_err lineage__place(struct lineage *m, uint64_t group_id);
/* It is read from its parents' end on. */
static inline bool lineage__needs_parents(const struct lineage__group *g) {
    return g->m.snapshot_count == 0 && g->m.parent_group_id != 0;
}

/* ---- lineage_whole.c */
/* m->behind is set: have the present marked and archived. again: that was done, so the group may be
 * gone, or the logs' clock be behind the moment. After TC_OK it is worth another look. */
TC_MUST_USE tc_err lineage__catch_up(struct lineage *m, const struct lineage_config *config,
                                     bool again, struct tc_buf *ret_why);
bool lineage__is_gone(const struct lineage *m, uint64_t group_id);

#endif
