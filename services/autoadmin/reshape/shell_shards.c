#include "shell_shards.h"

#include "core/reshape/shards.h"
#include "proto/bytes.h"
#include "schema/capture.h"
#include "stream/state.h"

static_assert(RESHAPE_SHARDS_MAX == 16, "SHELL_SHARDS_REFUSAL states the limit");

struct captured_group {
    struct tc_slice start, end;
    struct model_table *table;
    struct stream_name stream;
};

/* Return false if the group has no capture. The oldest capture has all the shard boundaries of the
 * later ones, because those began with the groups' boundaries. */
static bool find_group(const struct shell_view *v, uint64_t group_id, struct captured_group *ret) {
    size_t at, table;
    const Tercet__Pb__IndexDescriptor *index;
    if (!shell_view_partition(v, group_id, &at) ||
        !shell_view_owner(v, v->partitions[at]->table_id, &table, &index) || index)
        return false;
    const Tercet__Pb__TableDescriptor *d = v->descriptors[table];
    for (size_t i = 0; i < d->n_captures; i++) {
        if (!schema_wants_capture(d, d->captures[i]))
            continue;
        *ret = (struct captured_group){.start = proto_slice(v->partitions[at]->start),
                                       .end = proto_slice(v->partitions[at]->end),
                                       .table = v->focus.tables[table].table,
                                       .stream = stream_name(d->name, d->captures[i]->id)};
        return true;
    }
    return false;
}

/* Shards never merge, so every key at which one has started is the start of an open one. A damaged
 * record is left for tercet-streams to report, because it must not block the split of a hot group.
 */
static void add_starts(struct model_shards *s, struct tc_map *seen, struct tc_slice data) {
    Tercet__Pb__JournalRecord *r = tercet__pb__journal_record__unpack(NULL, data.len, data.data);
    for (size_t i = 0; r && i < r->n_opened; i++) {
        struct tc_slice start = proto_slice(r->opened[i]->start);
        if (start.len == 0 || tc_map_put(seen, start, s) != NULL)
            continue;
        start = tc_arena_dup(&s->keys, start);
        tc_buf_append(&s->starts, &start, sizeof start);
    }
    tercet__pb__journal_record__free_unpacked(r, NULL);
}

static tc_err read_journal(struct catalog *c, const struct captured_group *g) {
    struct model_shards *s = &g->table->shards;
    struct tc_arena arena = {0};
    struct tc_map seen = {0};
    struct catalog_records journal = {0};
    tc_buf_clear(&s->starts);
    tc_arena_deinit(&s->keys);
    const struct stream_name last = stream_journal_name(&g->stream, UINT32_MAX);
    tc_err err = catalog_read_between(c, SYSTEM_KIND_SHARD, tc_slice_str(g->stream.text),
                                      tc_slice_str(last.text), &arena, &journal);
    for (size_t i = 0; err == TC_OK && i < journal.count; i++)
        add_starts(s, &seen, journal.at[i].data);
    tc_map_deinit(&seen);
    tc_arena_deinit(&arena);
    return err;
}

static struct reshape_shards shards_of(const struct model_table *t) {
    return (struct reshape_shards){(const void *)t->shards.starts.data,
                                   t->shards.starts.len / sizeof(struct tc_slice)};
}

tc_err shell_shards_check_merge(struct catalog *c, const struct shell_view *v,
                                uint64_t left_group_id, uint64_t right_group_id) {
    struct captured_group left, right;
    if (!find_group(v, left_group_id, &left) || !find_group(v, right_group_id, &right))
        return TC_OK;
    TC_TRY(read_journal(c, &left));
    size_t count = reshape_shards_in(shards_of(left.table), left.start, left.end) +
                   reshape_shards_in(shards_of(left.table), right.start, right.end);
    if (count <= RESHAPE_SHARDS_MAX)
        return TC_OK;
    tc_buf_append(&left.table->shards.unmergeable, &left_group_id, sizeof left_group_id);
    return TC_ELIMIT;
}

tc_err shell_shards_align_split(struct catalog *c, const struct shell_view *v, uint64_t group_id,
                                struct tc_slice *key) {
    struct captured_group g;
    if (!find_group(v, group_id, &g))
        return TC_OK;
    if (g.table->shards.starts.len == 0) /* a large table starts dozens of splits in one round */
        TC_TRY(read_journal(c, &g));
    *key = reshape_shards_nearest(shards_of(g.table), g.start, g.end, *key);
    return TC_OK;
}
