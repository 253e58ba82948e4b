/* The internal state of a lineage. */
#ifndef TC_SCRUB_LINEAGE_PRIVATE_H
#define TC_SCRUB_LINEAGE_PRIVATE_H

#include "base/map.h"
#include "scrub/lineage/lineage.h"
#include "scrub/run/archive_private.h"

struct lineage__group {
    struct archive_manifest m; /* lists only the snapshot and segments to be read */
    uint64_t end;              /* index of the last entry to be read */
    uint64_t log_end;          /* index of the last entry up to the restore point */
    bool has_writes;           /* its own log has a write up to the restore point */
    bool was_read;             /* it was in a family that lineage_next has returned */
    bool continues_later;      /* its log continues after the restore point */
    uint64_t generation;       /* of the first entry after the restore point, if there is one */
    uint64_t next[2];          /* groups it was split or merged into by then; 0: none */
    uint64_t left_group_id;    /* the left side of the merge that it was sealed for; 0: none */
    uint64_t snapshots_below;  /* snapshots at or above this index are damaged */
    bool resolved;
    bool holds;    /* it held part of the table at the restore point */
    bool returned; /* that part has been returned by lineage_next */
    /* State for the family that is being read: */
    bool wanted; /* it holds a part not yet returned, or is a required ancestor */
    bool in_family;
    struct reference *reference;
};

struct lineage {
    struct scrub_run *p; /* reads objects and collects findings */
    uint64_t at_ms;
    bool as_archived; /* logs need not prove that they are complete */
    bool retained;    /* as in lineage_config */
    struct reference_observer observer;
    bool lost_ancestor_is_gap;       /* as in lineage_config */
    bool has_gap;                    /* set by lineage_find_gap */
    bool planned;                    /* only the groups of a restore plan may be read */
    const struct scrub_nodes *nodes; /* NULL if as_archived */
    uint64_t table_id;
    uint64_t lagging_group_id;    /* a group whose archived log may be incomplete; 0: none */
    struct tc_buf deleted_groups; /* uint64_t[]: groups that were deleted from all nodes */
    size_t count;
    struct lineage__group **groups;
    struct tc_map by_id; /* group_id -> struct lineage__group */
};

/* ---- lineage.c */
struct lineage *lineage__new(const struct scrub_env *env, uint64_t first_group_id, uint64_t at_ms);
/* Add a copy of the group, which takes over its manifest, and return the copy. */
struct lineage__group *lineage__add_group(struct lineage *m, const struct lineage__group *g);
/* Return the group, or NULL if it has not been added. */
struct lineage__group *lineage__find_group(const struct lineage *m, uint64_t group_id);
/* Return err, and describe it in ret_why unless ret_why already contains text. */
tc_err lineage__explain(const struct lineage *m, tc_err err, struct tc_buf *ret_why);

/* ---- lineage_groups.c */
/* Return the group, loading it from the archive on first use. An error may set
 * m->lagging_group_id. */
TC_MUST_USE tc_err lineage__group(struct lineage *m, uint64_t group_id,
                                  struct lineage__group **ret);
/* Reload the group's manifest, leaving out the snapshots that are known to be damaged. */
TC_MUST_USE tc_err lineage__reload(struct lineage *m, struct lineage__group *g);
/* Find the groups that held this group's data at the restore point, and set their `holds` flag.
 * They are the group itself, its descendants or its ancestors. */
TC_MUST_USE tc_err lineage__resolve_group(struct lineage *m, uint64_t group_id);
/* Return true if the group has no snapshot to start from, and so starts where its parents end. */
static inline bool lineage__needs_parents(const struct lineage__group *g) {
    return g->m.snapshot_count == 0 && g->m.parent_group_id != 0;
}

/* ---- lineage_loss.c */
/* Return true if the group's archived log is known to have the final schema of a deleted table. */
bool lineage__is_closed(struct lineage *m, uint64_t group_id);

/* ---- lineage_catch_up.c */
/* Have scrub markers logged and archived, to complete the archived log of m->lagging_group_id. Set
 * `again` if this was tried before: the group may then have been deleted, or the log's time may
 * still be before the restore point. After TC_OK the caller should check the logs again. */
TC_MUST_USE tc_err lineage__catch_up(struct lineage *m, const struct lineage_config *config,
                                     bool again, struct tc_buf *ret_why);
bool lineage__is_gone(const struct lineage *m, uint64_t group_id);

#endif
