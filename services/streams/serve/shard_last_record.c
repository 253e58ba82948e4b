/* Finds a shard's last record, whose position is the shard's EndingSequenceNumber. */
#include "streams/serve/shards.h"

#include "core/cluster/format_levels.h"
#include "core/entry/change.h"
#include "core/key/key.h"

enum {
    FIRST_STEP = 8,
    /* Consumers wait for the search, and hours of log may have no record of the shard. */
    PAGES_MAX = 128,
    BYTES_MAX = 16 << 20,
};

struct search {
    struct stream_task *task;
    struct stream_shard shard;
    uint64_t pages, bytes;
    uint64_t index; /* of the latest record that was found; 0: none */
    uint32_t number;
};

static void note_records(struct search *s, const struct archive_entry *e) {
    struct entry_write w;
    struct entry_change change;
    if (stream__side_of(&s->shard, e, &w) != STREAM_BEFORE)
        return;
    for (struct entry_change_iter it = entry_change_iter(&w); entry_change_next(&it, &change);) {
        if (key_in_range(change.mutation.key, s->shard.start, s->shard.end)) {
            s->index = e->index;
            s->number = (uint32_t)change.number;
        }
    }
}

/* Read the entries in [next, end). Errors include TC_ELIMIT: the search has read too much, or
 * would have to wait for the archive. */
static tc_err read_entries(struct search *s, uint64_t next, uint64_t end) {
    while (next < end) {
        struct stream_entries entries = {0};
        struct stream_head head;
        struct archive_entry e;
        if (++s->pages > PAGES_MAX || s->bytes > BYTES_MAX)
            return TC_ELIMIT;
        const tc_err err = stream__log_read(s->task, &s->shard, next, &entries, &head);
        if (err != TC_OK)
            return entries.from_archive ? TC_ELIMIT : err;
        for (; next < end && archive_entry_next(&entries.rest, &e); next++) {
            s->bytes += ARCHIVE_ENTRY_HEADER_BYTES + e.body.len;
            note_records(s, &e);
        }
    }
    return TC_OK;
}

tc_err stream__find_last_record(struct stream_task *t, const struct stream_shard *shard,
                                Tercet__Pb__JournalRecord *record) {
    struct search s = {.task = t, .shard = *shard};
    uint64_t level;
    const uint64_t first = shard->after_index + 1;
    const uint64_t on_replica = stream__log_group(t, shard)->head.trimmed + 1;
    TC_TRY(stream__read_level(t, &level));
    if (level < FORMAT_LEVEL_STREAM_JOURNAL)
        return TC_OK;
    s.shard.last_index = record->last_index; /* replicas that lack an entry are then skipped */
    for (uint64_t end = record->last_index, step = FIRST_STEP; end > first && s.index == 0;
         step *= 2) {
        const uint64_t lowest = on_replica < end ? max_u64(first, on_replica) : first;
        const uint64_t from = end - min_u64(step, end - lowest);
        const tc_err err = read_entries(&s, from, end);
        if (err == TC_ELIMIT || err == TC_ECORRUPT)
            return TC_OK;
        TC_TRY(err);
        end = from;
    }
    record->ending_index = s.index != 0 ? s.index : first;
    record->ending_number = s.number;
    return TC_OK;
}
