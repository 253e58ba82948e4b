/* A model of one table's groups, the archive and the system tables, for the real stream service.
 * The model may change, and the other daemon may run, whenever a task does I/O. */
#ifndef TC_TESTS_STREAM_WORLD_H
#define TC_TESTS_STREAM_WORLD_H

#include "base/prng.h"
#include "core/stream/capture.h"
#include "core/stream/position.h"
#include "stream/state.h"
#include "streams/serve/service.h"

enum {
    WORLD_REPLICA_ID_STEP = 256, /* after a recovery, ids may be equal in their low bits */
    KEYS = 48,
    GROUPS_MAX = 128,
    VERSIONS_MAX = 60000,
    RECORDS_MAX = 1024,
    SHARDS_MAX = 1024,
    DAEMONS = 2,
    SEGMENT_ENTRIES = 11,
    HOUR_MS = 3600000,
};
#define CAPTURE_ID UINT64_C(1700000000000)

struct log_entry {
    struct archive_entry e;
    struct capture_row row;           /* after this entry */
    uint64_t first_version, versions; /* the changes that it makes */
};

struct group {
    uint64_t id;
    size_t low, high; /* it has world.keys[low, high) */
    struct paxos_mark base;
    uint64_t generation;
    struct capture_row row;
    struct log_entry *log;
    uint64_t last, archived, trimmed;
    uint64_t isolated_at; /* replica 1 has heard nothing after this index; 0: it is connected */
    uint64_t cut_first, cut_last; /* the archive lacks these entries; 0: none */
    bool starts_late;             /* its manifest starts after the cut */
    bool sealed, deleted, down;
};

struct record {
    const char *kind;
    char name[64];
    uint64_t version;
    struct tc_buf data;
};

struct world {
    struct tc_prng random;
    struct tc_arena arena;
    uint64_t now_ms;
    struct key {
        struct tc_slice stored;
        char name[8];
    } keys[KEYS]; /* in storage order */
    struct group groups[GROUPS_MAX];
    size_t group_count;
    struct record records[RECORDS_MAX]; /* by name */
    size_t record_count;

    /* Every captured change has the next version number, from 1. */
    struct version {
        size_t key;
        bool owed;    /* it was made while the stream was enabled */
        bool lost;    /* a recovery dropped it */
        bool trimmed; /* it is in a gap */
        bool seen;
    } versions[VERSIONS_MAX];
    uint64_t version_count;

    struct daemon {
        struct stream_service *service;
        bool busy;
    } daemons[DAEMONS];
    bool omits_old_images; /* the groups write under the capture row of an earlier stream */
    bool faults;
    bool catalog_down, archive_down;
    bool has_outages; /* requests to the archive may fail, and it is down most of the time */
    bool dropped[VERSIONS_MAX]; /* by index: a recovery has dropped such an entry of some group */
    bool has_gaps;              /* groups drop entries that are not archived */
    uint64_t system_generation;
    bool bundle_damaged;
    unsigned cut_count; /* shards that were closed without their end */
    uint64_t cluster_ahead_ms;
    uint64_t missing_index; /* segments that contain this index are missing */
    uint64_t reads[4];      /* of segments, and then of each replica; replica 3 leads */
    const char *violation;
};
extern struct world world;
extern char table_name[];

static inline bool chance(uint64_t one_in) {
    return tc_prng_chance(&world.random, 1, one_in);
}

/* ---- world.c */

void world_init(uint64_t seed, size_t group_count);
void world_deinit(void);
void world_require(bool condition, const char *violation);
struct log_entry *group_entry(const struct group *g, uint64_t index);
Tercet__Pb__Partition *group_partition(const struct group *g);
void group_write(struct group *g);
void group_rotate(struct group *g);
/* Drop the entries that are not archived, and begin a generation. */
void group_recover(struct group *g);
/* Lose the entries that are not archived, from the replicas too. A group can have one gap. */
void group_make_gap(struct group *g);
/* The table's record changes only with table_update. */
void group_split(struct group *g);
/* Make one random change to a group. */
void world_step(void);
/* Let all leaders and the archiver finish their work. */
void world_catch_up(void);
Tercet__Pb__CaptureState table_state(void);
void table_update(Tercet__Pb__CaptureState state, bool rewound);

/* ---- env.c */

struct record *record_find(const char *kind, struct tc_slice name);
void record_put(const char *kind, struct tc_slice name, struct tc_slice data);
void record_delete(struct record *r);
void daemon_restart(struct daemon *d);
struct stream_task task_begin(struct daemon *d);
void task_end(struct stream_task *t);
/* Discover and check the stream. Return the result of the check. */
tc_err daemon_check(struct daemon *d);

/* ---- consumer.c */

/* Follows only parent ids, and checks what it reads against world.versions. */
struct consumer {
    struct lease {
        char id[STREAM_SHARD_ID_BYTES], parent_id[STREAM_SHARD_ID_BYTES];
        char first[STREAM_SEQUENCE_BYTES];
        char token[STREAM_TOKEN_BYTES], checkpoint[STREAM_SEQUENCE_BYTES];
        uint64_t version;                    /* of the record at the checkpoint */
        char gap_end[STREAM_SEQUENCE_BYTES]; /* of a gap after the checkpoint */
        bool finished;
    } leases[SHARDS_MAX];
    size_t count;
    uint64_t newest[KEYS];
    uint64_t records;
    uint64_t losses; /* responses that reported trimmed records */
};

struct outcome {
    tc_err err;
    Tercet__Pb__StreamFault fault;
};

struct outcome consumer_list(struct consumer *c, struct daemon *d);
struct outcome consumer_seek(struct lease *l, struct daemon *d, Tercet__Pb__IteratorType type,
                             uint64_t timestamp_ms);
struct outcome consumer_read(struct consumer *c, struct lease *l, struct daemon *d, uint32_t limit);
enum expected_ending {
    ENDS_AT_LAST_RECORD, /* unless a recovery has dropped the ending position */
    ENDS_AFTER_LAST_RECORD,
    ENDS_EITHER_WAY,
};
/* All shards must be finished. */
void consumer_check_endings(struct consumer *c, struct daemon *d, enum expected_ending expected);
/* Read once from each shard whose parent is finished, through random daemons. */
void consumer_step(struct consumer *c, uint32_t limit);

#endif
