#include "stream/state.h"

#include "base/array.h"
#include "base/hash.h"
#include "base/minmax.h"
#include "core/stream/position.h"
#include "proto/bytes.h"

#include <inttypes.h>
#include <stdio.h>

enum {
    NUMBERS_SKIPPED = 1 << 20, /* more than a month's shards of the largest table */
};

struct stream_name stream_name(const char *table, uint64_t capture_id) {
    struct stream_name name;
    (void)snprintf(name.text, sizeof name.text, "%016" PRIx64 "/%020" PRIu64,
                   tc_hash64(tc_slice_str(table), 0), capture_id);
    return name;
}

struct stream_name stream_journal_name(const struct stream_name *stream, uint64_t number) {
    struct stream_name name;
    (void)snprintf(name.text, sizeof name.text, "%.40s/%010" PRIu64, stream->text, number);
    return name;
}

void stream_state_init(struct stream_state *s, uint64_t deleted_through) {
    *s = (struct stream_state){.deleted_through = deleted_through,
                               .last_record = deleted_through,
                               .keys.first_bytes = 256};
}

void stream_state_deinit(struct stream_state *s) {
    free(s->shards);
    tc_arena_deinit(&s->keys);
    *s = (struct stream_state){0};
}

uint64_t stream_state_next_number(const struct stream_state *s, uint64_t system_generation) {
    const uint64_t recoveries =
        system_generation - min_u64(system_generation, s->system_generation);
    const uint64_t last = s->count > 0 ? s->shards[s->count - 1].number : 0;
    return last + 1 + min_u64(recoveries, UINT32_MAX) * NUMBERS_SKIPPED;
}

struct stream_shard *stream_state_after(const struct stream_state *s, uint64_t number) {
    size_t low = 0, high = s->count;
    while (low < high) {
        const size_t middle = low + (high - low) / 2;
        if (s->shards[middle].number <= number)
            low = middle + 1;
        else
            high = middle;
    }
    return low < s->count ? &s->shards[low] : NULL;
}

struct stream_shard *stream_state_find(const struct stream_state *s, uint64_t number) {
    struct stream_shard *shard = number > 0 ? stream_state_after(s, number - 1) : NULL;
    return shard && shard->number == number ? shard : NULL;
}

size_t stream_state_after_id(const struct stream_state *s, const char *id) {
    size_t low = 0, high = s->count;
    while (low < high) {
        const size_t middle = low + (high - low) / 2;
        if (strcmp(s->shards[middle].id, id) <= 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

/* ---- validation */

/* The new shards must have the next numbers, and adjacent ranges that are not empty. */
static bool are_consecutive(const struct stream_state *s, const Tercet__Pb__JournalRecord *r) {
    for (size_t i = 0; i < r->n_opened; i++) {
        const Tercet__Pb__ShardStart *o = r->opened[i];
        const bool start_known = s->count > 0 || s->deleted_through == 0;
        const uint64_t first =
            start_known ? stream_state_next_number(s, r->system_generation) : r->opened[0]->number;
        if (o->number != first + i || o->number == 0 || o->number > UINT32_MAX ||
            o->group_id == 0 || strlen(o->parent_id) >= STREAM_SHARD_ID_BYTES)
            return false;
        if (o->end.len > 0 && tc_slice_cmp(proto_slice(o->start), proto_slice(o->end)) >= 0)
            return false;
        if (i > 0 && (o->start.len == 0 ||
                      !tc_slice_eq(proto_slice(o->start), proto_slice(r->opened[i - 1]->end))))
            return false;
    }
    return true;
}

bool stream_state_accepts(const struct stream_state *s, const Tercet__Pb__JournalRecord *r) {
    if (r->time_ms <= s->last_ms || !are_consecutive(s, r))
        return false;
    if (r->closed == 0)
        return r->n_opened > 0 && !s->rooted &&
               (s->deleted_through > 0 ||
                tc_slice_eq(proto_slice(r->opened[0]->start), s->rooted_end));
    const struct stream_shard *parent = stream_state_find(s, r->closed);
    if (parent == NULL) /* the record that opened it may have been deleted */
        return s->deleted_through > 0 && (s->count == 0 || r->closed < s->shards[0].number);
    if (parent->closed_by != 0 || r->last_index <= parent->after_index)
        return false;
    if (r->ending_index != 0 &&
        (r->ending_index <= parent->after_index || r->ending_index > r->last_index ||
         r->ending_number > STREAM_NUMBER_MAX))
        return false;
    return r->n_opened == 0 ||
           (tc_slice_eq(proto_slice(r->opened[0]->start), parent->start) &&
            tc_slice_eq(proto_slice(r->opened[r->n_opened - 1]->end), parent->end));
}

/* ---- applying */

static void open_shard(struct stream_state *s, const Tercet__Pb__ShardStart *o,
                       uint64_t parent_number, uint64_t parent_group_id) {
    TC_RESERVE(s->shards, s->cap, s->count + 1, 4);
    struct stream_shard *shard = &s->shards[s->count++];
    *shard = (struct stream_shard){.number = o->number,
                                   .start = tc_arena_dup(&s->keys, proto_slice(o->start)),
                                   .end = tc_arena_dup(&s->keys, proto_slice(o->end)),
                                   .group_id = o->group_id,
                                   .parent_number = parent_number,
                                   .parent_group_id = parent_group_id,
                                   .generation = o->generation,
                                   .after_index = o->after_index,
                                   .after_chain = o->after_chain,
                                   .period_ms = o->period_ms,
                                   .earliest_s = o->earliest_s,
                                   .opened_by = s->last_record};
    (void)snprintf(shard->id, sizeof shard->id, "shardId-%020" PRIu64 "-%08" PRIx32, s->last_ms,
                   (uint32_t)o->number);
    (void)snprintf(shard->parent_id, sizeof shard->parent_id, "%s", o->parent_id);
    s->open_count++;
}

static void mark_line(const struct stream_state *s, struct stream_shard *last, bool inherited) {
    for (struct stream_shard *shard = last;
         shard && shard->group_id == last->group_id && shard->generation == last->generation;
         shard = stream_state_find(s, shard->parent_number)) {
        shard->inherited = inherited;
        shard->final = !inherited;
    }
}

tc_err stream_state_apply(struct stream_state *s, const Tercet__Pb__JournalRecord *r) {
    if (!stream_state_accepts(s, r))
        return TC_ECORRUPT;
    s->last_record++;
    s->last_ms = r->time_ms;
    struct stream_shard *parent = stream_state_find(s, r->closed);
    const uint64_t parent_number = parent ? parent->number : 0;
    uint64_t parent_group_id = 0;
    if (parent) {
        parent->closed_by = s->last_record;
        parent->closed_ms = r->time_ms;
        parent->last_index = r->last_index;
        parent->ending_index = r->ending_index ? r->ending_index : r->last_index;
        parent->ending_number = r->ending_index ? r->ending_number : STREAM_NUMBER_MAX;
        parent->gap_end = r->gap_end;
        parent->lost = r->lost;
        s->open_count--;
        const bool ends_group = r->n_opened > 0 && r->opened[0]->group_id != parent->group_id;
        parent_group_id = ends_group ? parent->group_id : parent->parent_group_id;
        if (ends_group || r->n_opened == 0)
            mark_line(s, parent, /* inherited= */ ends_group);
    }
    if (r->n_opened > 0)
        s->system_generation = r->system_generation;
    for (size_t i = 0; i < r->n_opened; i++)
        open_shard(s, r->opened[i], parent_number, parent_group_id);
    s->ending = s->ending || r->n_opened == 0;
    if (r->closed == 0) {
        s->rooted_end = s->shards[s->count - 1].end;
        s->rooted = s->rooted_end.len == 0;
    }
    return TC_OK;
}
