/* The shards of a stream, computed from its journal (docs/internals/protocols/streams.md).
 * The module does no I/O, and validates the records that it applies. */
#ifndef TC_STREAM_STATE_H
#define TC_STREAM_STATE_H

#include "base/arena.h"
#include "base/err.h"
#include "proto/stream.pb-c.h"

enum {
    STREAM_SHARD_ID_BYTES = 38,
};

struct stream_name {
    char text[64];
};

/* The name of a stream's record. It is a prefix of the names of its journal records, and of no
 * others. */
struct stream_name stream_name(const char *table, uint64_t capture_id);
struct stream_name stream_journal_name(const struct stream_name *stream, uint64_t number);

/* ShardStart in proto/stream.proto describes most fields. */
struct stream_shard {
    uint64_t number;
    char id[STREAM_SHARD_ID_BYTES];
    char parent_id[STREAM_SHARD_ID_BYTES];
    struct tc_slice start, end;
    uint64_t group_id;
    uint64_t parent_number;   /* 0: none */
    uint64_t parent_group_id; /* the group before this one; 0: none, or unknown */
    uint64_t generation;
    uint64_t after_index;
    uint64_t after_chain;
    uint64_t period_ms;
    uint64_t earliest_s;
    uint64_t opened_by; /* numbers of journal records */
    uint64_t closed_by; /* 0 while the shard is open, like the next four fields */
    uint64_t closed_ms;
    uint64_t last_index;                  /* the entry that ends the shard; it has no records */
    uint64_t ending_index, ending_number; /* no record of the shard is after this position */
    uint64_t gap_end;                     /* see JournalRecord */
    bool lost;                            /* see JournalRecord */
    bool inherited;      /* its writes are in a successor group, so no recovery undoes them */
    bool final;          /* its line of shards ends in the same group and generation */
    uint64_t checked_ms; /* not from the journal: when a check last found the shard open */
};

struct stream_state {
    uint64_t deleted_through;
    uint64_t last_record;
    uint64_t last_ms;
    uint64_t system_generation;
    struct stream_shard *shards; /* by number, which is also the order of their ids */
    size_t count, cap;
    size_t open_count;
    bool ending; /* a shard was closed without children */
    /* The root shards cover the keys below rooted_end, or all keys if `rooted` is set. Both fields
     * are meaningful only while deleted_through is 0. */
    struct tc_slice rooted_end;
    bool rooted;
    struct tc_arena keys;
};

/* The first record to apply is number deleted_through + 1. */
void stream_state_init(struct stream_state *s, uint64_t deleted_through);
void stream_state_deinit(struct stream_state *s);
/* Return true if the record may be the next one. */
bool stream_state_accepts(const struct stream_state *s, const Tercet__Pb__JournalRecord *record);
/* Apply the next record. Errors: TC_ECORRUPT (it is not accepted; `s` is unchanged) */
TC_MUST_USE tc_err stream_state_apply(struct stream_state *s,
                                      const Tercet__Pb__JournalRecord *record);
/* The number of the next shard to open. A recovery of the system group may have dropped journal
 * records, so each new generation skips the numbers that those may have used. */
uint64_t stream_state_next_number(const struct stream_state *s, uint64_t system_generation);
/* Return the first shard with a higher number, or NULL. */
struct stream_shard *stream_state_after(const struct stream_state *s, uint64_t number);
/* Return the shard or NULL. The pointer is valid until `s` changes. */
struct stream_shard *stream_state_find(const struct stream_state *s, uint64_t number);
/* Return the position in s->shards of the first shard whose id sorts after `id`. */
size_t stream_state_after_id(const struct stream_state *s, const char *id);

#endif
