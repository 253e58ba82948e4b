#include "engine/archive/positions.h"

#include "base/minmax.h"
#include "base/sort.h"
#include "core/paxos/ballot.h"
#include "engine/archive/manifest.h"
#include "engine/archive/pack.h"

#include <stdlib.h>

#define POSITIONS_MAGIC UINT64_C(0x31534f5043524554) /* "TERCPOS1" */

enum {
    ENCODED_BYTES_MAX = 128 << 20, /* over ten million groups */
    FLAG_IDLE = 1,
    FLAG_PARTIAL = 2,
};

static const struct archive__frame FRAME = {
    .magic = POSITIONS_MAGIC, .version = 1, .footer_magic = 0x43504f53 /* "SOPC" */};

static bool is_before(const struct archive_position *a, const struct archive_position *b) {
    return a->generation != b->generation ? a->generation < b->generation : a->index < b->index;
}

/* If the end of the log was trimmed, the newest snapshot has its ballot. */
bool archive_position_is_reached(const struct archive_position *p,
                                 const struct archive_manifest *m) {
    uint64_t chain = 0;
    const uint64_t ballot =
        max_u64(m->segment_count ? m->segments[m->segment_count - 1].last_ballot : 0,
                m->snapshot_count ? m->snapshots[m->snapshot_count - 1].ballot : 0);
    const struct archive_position end = {.generation = paxos_ballot_generation(ballot),
                                         .index = archive_manifest_last(m, &chain)};
    return !is_before(&end, p);
}

static int by_group_id(const void *a, const void *b) {
    const struct archive_position *x = a, *y = b;
    return (x->group_id > y->group_id) - (x->group_id < y->group_id);
}

static void keep_highest(struct archive_positions *all) {
    size_t kept = 0;
    tc_sort(all->at, all->count, sizeof *all->at, by_group_id);
    for (size_t i = 0; i < all->count; i++) {
        if (kept == 0 || all->at[kept - 1].group_id != all->at[i].group_id)
            all->at[kept++] = all->at[i];
        else if (is_before(&all->at[kept - 1], &all->at[i]))
            all->at[kept - 1] = all->at[i];
    }
    all->count = kept;
}

tc_err archive_positions_merge(struct tc_slice encoded, struct archive_positions *ret) {
    struct tc_reader r = tc_reader(encoded);
    struct tc_buf list = {0};
    while (tc_reader_ok(&r) && !tc_reader_at_end(&r)) {
        struct archive_position p;
        p.group_id = tc_reader_varint(&r);
        p.generation = tc_reader_varint(&r);
        p.index = tc_reader_varint(&r);
        tc_buf_append(&list, &p, sizeof p);
    }
    if (!tc_reader_ok(&r)) {
        tc_buf_deinit(&list);
        return TC_ECORRUPT;
    }
    *ret = (struct archive_positions){.at = (void *)list.data, .count = list.len / sizeof *ret->at};
    keep_highest(ret);
    return TC_OK;
}

static const struct archive_position *find_entry(const struct archive_positions *all,
                                                 uint64_t group_id) {
    const struct archive_position key = {.group_id = group_id};
    return tc_search(&key, all->at, all->count, sizeof key, by_group_id);
}

void archive_positions_mark_removed(struct archive_positions *all,
                                    const struct archive_positions *previous, uint64_t point_ms,
                                    uint64_t now_ms) {
    struct tc_buf list = {0};
    for (size_t i = 0; i < all->count; i++)
        tc_buf_append(&list, &all->at[i], sizeof *all->at);
    for (size_t i = 0; i < previous->count; i++) {
        const struct archive_position *old = &previous->at[i];
        const struct archive_position mark = {
            .group_id = old->group_id,
            .generation = ARCHIVE_GROUP_REMOVED,
            .index = old->generation == ARCHIVE_GROUP_REMOVED ? old->index : now_ms};
        if (mark.index >= point_ms && find_entry(all, old->group_id) == NULL)
            tc_buf_append(&list, &mark, sizeof mark);
    }
    free(all->at);
    all->at = (void *)list.data;
    all->count = list.len / sizeof *all->at;
    tc_sort(all->at, all->count, sizeof *all->at, by_group_id);
}

bool archive_positions_is_removed(const struct archive_positions *all, uint64_t group_id) {
    const struct archive_position *p = find_entry(all, group_id);
    return p && p->generation == ARCHIVE_GROUP_REMOVED;
}

const struct archive_position *archive_positions_find(const struct archive_positions *all,
                                                      uint64_t group_id) {
    const struct archive_position *p = find_entry(all, group_id);
    return p && p->generation != ARCHIVE_GROUP_REMOVED ? p : NULL;
}

void archive_positions_deinit(struct archive_positions *all) {
    free(all->at);
    *all = (struct archive_positions){0};
}

void archive_positions_encode(const struct archive_positions *all, bool compress,
                              struct tc_buf *out) {
    struct tc_buf encoded = {0};
    for (size_t i = 0; i < all->count; i++)
        archive_position_encode(&all->at[i], &encoded);
    const size_t from = archive__begin_frame(out, &FRAME);
    tc_buf_append_u32(out, (all->is_idle ? FLAG_IDLE : 0U) | (all->is_partial ? FLAG_PARTIAL : 0U));
    archive__append_packed(out, tc_buf_slice(&encoded), compress);
    archive__end_frame(out, &FRAME, from);
    tc_buf_deinit(&encoded);
}

tc_err archive_positions_decode(struct tc_slice object, struct archive_positions *ret) {
    struct tc_buf scratch = {0};
    struct tc_reader r;
    struct tc_slice encoded;
    TC_TRY(archive__open_frame(object, &FRAME, &r));
    const uint32_t flags = tc_reader_u32(&r);
    tc_err err = archive__read_packed(&r, ENCODED_BYTES_MAX, &scratch, &encoded);
    err = err == TC_OK ? archive_positions_merge(encoded, ret) : TC_ECORRUPT;
    if (err == TC_OK) {
        ret->is_idle = flags & FLAG_IDLE;
        ret->is_partial = flags & FLAG_PARTIAL;
    }
    tc_buf_deinit(&scratch);
    return err;
}
