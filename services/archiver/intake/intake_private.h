/* Parts of intake: comparing, archiving, reading. Callers are intake's own, on its one thread. */
#ifndef TC_ARCHIVER_INTAKE_PRIVATE_H
#define TC_ARCHIVER_INTAKE_PRIVATE_H

#include "archiver/intake/intake.h"
#include "base/map.h"
#include "engine/archive/identity.h"
#include "engine/archive/tails.h"
#include "engine/archive/timeline.h"

enum {
    INTAKE_LIVE_MAX = 512,       /* bundles that are needed, at most, one way or the other */
    INTAKE_FOLD_BYTES = 2 << 20, /* of one group in bundles: a segment's worth */
};

struct intake_replica {
    uint32_t replica_id; /* 0: unused */
    uint64_t asked;      /* ranges up to here were asked for, once each */
    uint64_t chain;      /* hash there; 0: not known */
    uint64_t seen_turn;  /* who was heard of longest ago makes room */
};

struct intake_group {
    uint64_t group_id;
    bool loaded; /* manifest is what the store holds; version 0: nothing there */
    struct archive_manifest manifest;
    struct archive_manifest dropped; /* while not loaded: its sealed runs need not be read again */
    struct intake_replica replicas[INTAKE_REPLICAS_MAX];
    uint64_t turn;
    uint64_t known;              /* highest index that a replica has called archived */
    uint64_t generation;         /* of the last ballot in the manifest when it was last loaded */
    bool anew;                   /* its old archive is lost, as an operator says */
    struct archive_segment kept; /* for the next bundle; last 0: nothing */
    struct tc_buf kept_entries;
    char problem[INTAKE_PROBLEM_BYTES_MAX];
};

/* Whether the cluster that sends offers owns the archive (intake_admit.c). */
struct intake_owner {
    uint64_t cluster_id; /* an identity that the archive records; 0: none has been seen */
    bool proven;         /* by an identity or a chain hash */
    bool disproven;      /* the system group's leader has another log than the archive */
    bool looked_up;      /* standing is the recent result for looked_up_id */
    uint64_t looked_up_id;
    enum archive_standing standing;
};

struct intake {
    struct objstore *store;
    bool compress;
    bool begins_anew;
    uint32_t format_level; /* the highest that an admitted offer has reported */
    bool requires_owner;
    struct intake_owner owner;
    bool shown;                         /* the store has shown an archive of some group */
    bool doubted;                       /* it has not shown one that there ought to be */
    char why[INTAKE_PROBLEM_BYTES_MAX]; /* of a listing that is not believed; "": ask the store */
    struct tc_map groups;               /* group_id -> intake_group */
    struct intake_counters counters;
    struct archive_timeline timeline;
    bool timeline_is_fresh; /* it was checked since the last intake_tend */

    struct archive_tails *tails; /* every bundle there was when the newest one was stored */
    bool tails_known;            /* they were looked for */
    enum {
        INTAKE_UNTRIED,
        INTAKE_SHARED,
        INTAKE_ALONE
    } if_absent; /* INTAKE_SHARED: it holds */
    uint64_t hold_bytes;
    size_t kept_count;
    uint64_t kept_bytes;
    bool awaited; /* some of that */
    struct intake_old_bundles {
        uint64_t lowest; /* that may be there still; 0: not looked for */
        uint64_t floor;  /* those below have not been needed since then */
        uint64_t since_ms;
    } old;
};

/* ---- intake.c */
/* The group, made if it is new, with its manifest loaded.
 *   Errors   TC_ELIMIT (INTAKE_GROUPS_MAX), those of archive_manifest_load but TC_ENOTFOUND */
TC_MUST_USE tc_err intake__group(struct intake *in, uint64_t group_id,
                                 struct intake_group **ret_group);
/* Where the archive of the group ends, and the chain hash there. */
uint64_t intake__end(const struct intake *in, const struct intake_group *g, uint64_t *ret_chain);
/* What bundles have beyond its manifest's end; NULL: nothing. */
const struct archive_tail *intake__tail(const struct intake *in, const struct intake_group *g);
/* The time of its newest archived write; 0: none. */
uint64_t intake__newest_ms(const struct intake *in, const struct intake_group *g);
/* Its manifest is not what the store holds: it is loaded again when it is needed. */
void intake__drop(struct intake_group *g);
/* Read new bundles and load its manifest again.
 *   Errors   those of archive_tails_renew and intake__group */
TC_MUST_USE tc_err intake__reload(struct intake *in, struct intake_group *g);
/* The group's problem, for people. */
void intake__say(struct intake_group *g, const struct intake_offer *o, const char *what,
                 uint64_t first, uint64_t last);

/* ---- intake_admit.c */
/* TC_OK without reply->rejection: the offer is admitted. With it, reply is complete.
 *   Errors   TC_EAUTH  another cluster's archive; TC_EUNAVAILABLE  ownership is not proved yet
 *            TC_ESTALE another cluster has just claimed it; those of intake__group */
TC_MUST_USE tc_err intake__admit(struct intake *in, const struct intake_offer *o,
                                 struct intake_reply *reply);
/* Return true for an admitted question to an archive without an identity, from a replica whose
 * cluster has one and that has never seen its log archived. */
bool intake__may_be_foreign(const struct intake *in, const struct intake_offer *o);

/* ---- intake_refresh.c */
/* Drop everything cached if a restore has started a new timeline. Groups stay allocated.
 *   Errors   those of archive_timeline_check */
TC_MUST_USE tc_err intake__check_timeline(struct intake *in);
/* Call after loading a manifest. A higher generation means that another process may have rewound
 * the group's log, so what replicas reported earlier no longer counts. */
void intake__note_generation(struct intake_group *g);
/* Reload the group if the offer contradicts its cached end.
 *   Errors   those of intake__check_timeline and intake__reload */
TC_MUST_USE tc_err intake__refresh(struct intake *in, struct intake_group *g,
                                   const struct intake_offer *o);

/* ---- intake_reject.c */
/* The chain hash of the offered entry at index; 0: the offer has no such entry. */
uint64_t intake__offered_at(const struct intake_offer *o, uint64_t index);
/* Fill reply->rejection from the rest of the reply. differs: comparing the offer with the archive
 * found a difference. */
void intake__note_rejection(const struct intake_group *g, const struct intake_offer *o,
                            bool differs, struct intake_reply *reply);

/* ---- intake_believe.c */
/* Does the store list what storage nodes know to be archived? Looks again before it says no.
 *   Errors   TC_EUNAVAILABLE  it does not; those of archive_manifest_load */
TC_MUST_USE tc_err intake__believe(struct intake *in, struct intake_group *g,
                                   const struct intake_offer *o);

/* ---- intake_compare.c */
/* Read one archived segment back whole and checked; ret_segment borrows from object and scratch.
 *   Errors   TC_ECORRUPT, those of objstore_get */
TC_MUST_USE tc_err intake__read_segment(struct intake *in, const struct intake_group *g,
                                        const struct archive_segment_ref *ref,
                                        struct tc_buf *object, struct tc_buf *scratch,
                                        struct archive_segment *ret_segment);
/* The chain hash that the archive holds at index.
 *   Errors  TC_ENOTFOUND  outside; TC_ECORRUPT  the object is damaged or gone */
TC_MUST_USE tc_err intake__chain_at(struct intake *in, const struct intake_group *g, uint64_t index,
                                    uint64_t *ret_chain);
/* The object of a segment is missing. The manifest may be older than the scrubber's, which takes
 * away what nobody needs: does the newest one, loaded now, still name it? ref is gone then.
 *   Errors   those of intake__group */
TC_MUST_USE tc_err intake__look_again(struct intake *in, struct intake_group *g,
                                      const struct archive_segment_ref *ref, bool *ret_named);
/* A range that the archive has: both its ends must have the same chain hash there. What differs is
 * counted and said, and is no error. */
TC_MUST_USE tc_err intake__compare(struct intake *in, struct intake_group *g,
                                   const struct intake_offer *o);
/* An object of this name exists already: from a run that was not named by a manifest in the end, or
 * it rotted since. TC_OK: it is as good; ref says how large it is. */
TC_MUST_USE tc_err intake__compare_existing(struct intake *in, struct intake_group *g,
                                            const struct archive_segment *s,
                                            struct archive_segment_ref *ref);

/* ---- intake_archive.c */
/* The first segment of a child joins its parent's log where it says that it was split off. */
bool intake__joins_parent(struct intake_group *g, const struct intake_offer *o);
/* An object of these entries, which were checked. */
TC_MUST_USE tc_err intake__put_segment(struct intake *in, struct intake_group *g,
                                       const struct archive_segment *s,
                                       struct archive_segment_ref *ret_ref);
/* Entries that follow on the last. Entries that are none are counted and said, and are no error.
 *   Errors   TC_ESTALE  another archiver was first: the manifest is loaded again */
TC_MUST_USE tc_err intake__archive(struct intake *in, struct intake_group *g,
                                   const struct intake_offer *o);

/* The entries are what they should be; else it is counted and said. */
bool intake__entries_ok(struct intake *in, struct intake_group *g, const struct intake_offer *o);
/* What bundles have of the group becomes a segment. A no-op if that is nothing.
 *   Errors   TC_ESTALE  another archiver was first; those of objstore */
TC_MUST_USE tc_err intake__fold(struct intake *in, struct intake_group *g);

/* ---- intake_keep.c */
/* Check the timeline if that is due, and read the bundles unless they are cached. */
TC_MUST_USE tc_err intake__look_at_bundles(struct intake *in);
/* Read the bundles that are not cached yet.
 *   Errors   those of archive_tails_renew */
TC_MUST_USE tc_err intake__read_bundles(struct intake *in);
/* The offer is for a bundle. */
bool intake__may_keep(struct intake *in, const struct intake_group *g,
                      const struct intake_offer *o);
/* Keep entries that follow on the last, and were checked, for the next bundle. */
void intake__keep(struct intake *in, struct intake_group *g, const struct intake_offer *o);
void intake__forget_kept(struct intake *in, struct intake_group *g);

/* ---- intake_fork.c */
/* If the archive has gone on with a line that was given up, leave that, so that the offer continues
 * its end.
 *   Errors   TC_ESTALE; those of reading and storing */
TC_MUST_USE tc_err intake__follow_fork(struct intake *in, struct intake_group *g,
                                       const struct intake_offer *o);

#endif
