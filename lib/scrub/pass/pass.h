/* pass: scrub one group once: ask its replicas, rebuild it from the archive, compare, attribute.
 *
 * Straight-line code that waits for answers, on a thread of its own; everything outside (calls to
 * storage nodes, waiting, the archive) comes in through struct pass_env, so that tests run it over
 * replicas in memory. Results are protobuf messages (proto/scrubber.proto), which are what the
 * daemon keeps, shows and sends.
 *
 * A pass answers, for one group, at one log index:
 *   vectors    do the content sums of all storage replicas agree?
 *   reference  does a replica rebuilt from the archive alone agree with them?
 *   pages      is every live page of every replica sound?
 *   archive    are the manifest, the snapshots and the segments whole, without a hole?
 * and for one global index of a table:
 *   index      does it hold the rows that follow from the table's items, and no other?
 * Each check says clean, damaged (findings name the copy), or not run and why.
 *
 * Memory: results are heap, freed with tercet__pb__scrub_group__free_unpacked(g, NULL).
 * Limits: PASS_NODES_MAX nodes, PASS_FINDINGS_MAX findings a group (further ones are counted in the
 * last one's text), JUDGE_COPIES_MAX - 1 replicas.
 */
#ifndef TC_SCRUB_PASS_H
#define TC_SCRUB_PASS_H

#include "base/buf.h"
#include "base/err.h"
#include "proto/scrubber.pb-c.h"
#include "proto/storage.pb-c.h"

enum {
    PASS_NODES_MAX = 64,
    PASS_FINDINGS_MAX = 200,
    PASS_INDEXES_MAX = 4096, /* of one pass */
};

struct archive_extent;

/* What must stay in a group's archive. */
struct pass_wants {
    uint64_t window_ms;    /* every moment of the last so many ms, */
    const uint64_t *at_ms; /* and these: borrowed until the next call */
    size_t at_count;
    const struct archive_extent *pins; /* what backups' restore plans name of the group; borrowed */
    size_t pin_count;
    bool frozen; /* nothing may be removed, because it is not known what a backup needs */
};

struct archive_tails;
struct objstore;
struct tc_fs;
struct pass_seen;

struct pass_env {
    /* A unary call to a storage node; the reply is appended. Blocks. */
    tc_err (*ask)(void *user, const char *addr, const char *method, struct tc_slice request,
                  uint32_t deadline_ms, struct tc_buf *ret_reply);
    /* Wait; false: the daemon is stopping, give up soon. */
    bool (*pause)(void *user, uint32_t ms);
    uint64_t (*wall_ms)(void *user);
    /* What the pass waits for from now on, at most so long; "": it goes on. NULL: nobody listens.
     */
    void (*waits)(void *user, const char *what, uint32_t max_ms);
    /* Called after each segment or snapshot object was read; it may wait. False: give up. NULL:
     * reads are not paced. */
    bool (*did_read)(void *user, uint64_t bytes);
    void *user;
    struct tc_fs *fs;            /* for the reference's scratch file */
    const char *dir;             /* where it lies; must exist */
    struct objstore *store;      /* the archive; NULL: none configured */
    struct archive_tails *tails; /* of its bundles, which are read once for all groups; NULL: they
                                    are not looked at */
    uint32_t election_wait_ms;   /* for a leader, if all storage replicas respond */
    uint32_t apply_wait_ms;      /* for replicas to apply the mark */
    uint32_t archive_wait_ms;    /* for the archive to reach the mark */
    uint32_t pages_deadline_ms;  /* of one replica's page scrub */
    uint32_t pace_ms;            /* rest between two archive objects */
    /* Objects of the archive that a rebuild does not need are read if they are not on record here.
     * NULL: they are not read at all. */
    struct pass_seen *seen;
    /* Archived log behind the newest snapshot at which the next one is due, if that is not larger.
     * 0: none is written. */
    uint64_t snapshot_bytes;
    /* What must stay in the archive; false: that is not known, so all of it. NULL: nothing is ever
     * taken away. */
    bool (*wants)(void *user, uint64_t group_id, uint64_t table_id, struct pass_wants *ret_wants);
    uint64_t delete_after_ms; /* so long do objects stay that nobody needs any more */
};

/* What the storage nodes said about themselves at the start of a pass. */
struct pass_nodes {
    size_t count;
    struct {
        const char *addr;                /* borrowed */
        Tercet__Pb__NodeInfoReply *info; /* NULL: no answer; replicas ascending by group_id */
    } node[PASS_NODES_MAX];
};

/* Ask every address, which must outlive nodes; count is cut at PASS_NODES_MAX. */
void pass_nodes_ask(const struct pass_env *env, const char *const *addrs, size_t count,
                    struct pass_nodes *ret_nodes);
void pass_nodes_deinit(struct pass_nodes *n);
/* The next group after group_id that any node holds, in rising order; 0: none. */
uint64_t pass_nodes_next_group_id(const struct pass_nodes *n, uint64_t group_id);
/* The last index of the group's log if every member holds and has applied exactly that and says it
 * is well: nothing was written since that index was marked. 0: not so, or not known. */
uint64_t pass_nodes_idle_index(const struct pass_nodes *n, uint64_t group_id);
/* How many did not answer; appends "no answer from storage A, B", if ret_text is not NULL. */
size_t pass_nodes_silent(const struct pass_nodes *n, struct tc_buf *ret_text);

enum pass_depth {
    PASS_QUICK, /* vectors only: a message or two per replica */
    PASS_DEEP,  /* everything: reads all live pages and the group's archive */
};

Tercet__Pb__ScrubGroup *pass_group(const struct pass_env *env, const struct pass_nodes *nodes,
                                   uint64_t group_id, enum pass_depth depth);
/* The same in the middle of a long pass. If no replica logs the mark, or one has moved away,
 * `nodes` is refreshed and the group is checked once more. NULL: the group has ended since; the
 * groups that it was split or merged into have results of their own. */
Tercet__Pb__ScrubGroup *pass_group_now(const struct pass_env *env, struct pass_nodes *nodes,
                                       uint64_t group_id, enum pass_depth depth);

/* A global index, as the schemas of its table's groups name it. */
struct pass_index {
    uint64_t table_id;
    uint64_t index_table_id; /* of its own groups */
    uint32_t id;
    char name[256];
};
/* All global indexes in the reported schemas, at most max. */
size_t pass_indexes(const struct pass_nodes *n, struct pass_index *ret, size_t max);
/* As pass_nodes_idle_index, of all groups of both: a number that changes when anything is written;
 * 0: something may be. */
uint64_t pass_index_idle(const struct pass_nodes *n, const struct pass_index *which);
/* Compare; the result stands under the index's table id, which is no group's number. */
Tercet__Pb__ScrubGroup *pass_index(const struct pass_env *env, const struct pass_nodes *nodes,
                                   const struct pass_index *which);

struct reference;
/* The group as the archive alone holds it, with all that was written to the end of this
 * millisecond. A log that was ended by a split or merge by then is sealed. NULL: as below. */
struct reference *pass_rebuild_at(const struct pass_env *env, uint64_t group_id, uint64_t at_ms,
                                  struct tc_buf *ret_problem);
/* The group as the archive alone holds it, to its end, through all that it was split off or merged
 * from. To be freed with reference_free; NULL: it cannot be had, and ret_problem says why. */
struct reference *pass_rebuild(const struct pass_env *env, uint64_t group_id,
                               struct tc_buf *ret_problem);

/* Which objects of the archive were read and found sound, so that each is read once when it is new
 * and again every again_ms. Memory: one small record a group. */
struct pass_seen *pass_seen_new(uint64_t again_ms);
/* Everything is to be read again; of one group, or of all (0). */
void pass_seen_forget(struct pass_seen *s, uint64_t group_id);
/* NULL is a no-op. */
void pass_seen_free(struct pass_seen *s);

/* Append the numbers of all groups of which the archive has anything, rising: uint64_t[].
 *   Errors   those of objstore_list */
TC_MUST_USE tc_err pass_archived_groups(struct objstore *store, struct tc_buf *ret_ids);

struct pass_ended_rules {
    bool (*on_record)(void *user, uint64_t group_id);
    /* What must stay of the group, whether or not its table still exists. table_id is 0 for a group
     * without a manifest. */
    void (*wants)(void *user, uint64_t group_id, uint64_t table_id, struct pass_wants *ret_wants);
    void *user;
    uint64_t keep_ms; /* after the newest write */
    /* Objects that no restore plan names may be deleted from a group of which a plan names others.
     * Releases before format level 3 restore backups from the group's manifest. */
    bool prunes;
};

struct pass_ended_counts {
    uint64_t groups; /* in the archive */
    uint64_t ended;  /* of them, and their archive will be deleted */
    uint64_t deleted;
};

/* Collect the archive of ended groups: those of deleted tables, and partitions that were split or
 * merged. The first run that finds a group in no record and on no node stores the time (unused.h).
 * A later run deletes the group's objects if that time has been outside every wanted window for
 * env->delete_after_ms, its newest write is keep_ms old, and no retained group is rebuilt from it.
 * Objects that a restore plan names always stay.
 *   Errors   those of archive_manifest_load and objstore: nothing more was deleted */
TC_MUST_USE tc_err pass_ended_run(const struct pass_env *env, const struct pass_nodes *nodes,
                                  const struct pass_ended_rules *rules,
                                  struct pass_ended_counts *ret_counts);

/* The worst state of a group's checks: damaged before not run before clean. */
Tercet__Pb__ScrubState pass_group_state(const Tercet__Pb__ScrubGroup *g);

#endif
