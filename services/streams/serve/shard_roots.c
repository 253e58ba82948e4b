/* Finds where a new capture starts in each group of its table. */
#include "streams/serve/shards.h"

#include "base/sort.h"
#include "core/cluster/format_levels.h"
#include "core/key/key.h"

enum {
    ROOTS_PER_RECORD = 32,
    ROOT_BYTES_MAX = 2 * KEY_BYTES_MAX + 256,
};
static_assert(ROOTS_PER_RECORD <= ITEM_BYTES_MAX / ROOT_BYTES_MAX, "a record is one item");

static tc_err not_started(struct stream_task *t, uint64_t group_id) {
    return STREAM_FAIL(t, TC_EPENDING, "group %" PRIu64 " has not started the capture yet",
                       group_id);
}

static tc_err start_at_row(struct stream_task *t, struct stream_shard group, uint64_t index,
                           Tercet__Pb__ShardStart *root) {
    struct stream_entries entries = {0};
    struct stream_head head;
    struct archive_entry e = {0};
    group.last_index = index + 1;
    TC_TRY(stream__log_read(t, &group, index, &entries, &head));
    (void)archive_entry_next(&entries.rest, &e);
    if (paxos_ballot_generation(e.ballot) > group.generation) /* a recovery has dropped the row */
        return not_started(t, group.group_id);
    root->generation = paxos_ballot_generation(e.ballot);
    root->after_index = e.index;
    root->after_chain = e.chain;
    return TC_OK;
}

/* The replicas lack the entry that wrote the row. Any later start will do, because no record is
 * owed before the stream is enabled. */
static void start_at_head(const struct stream_head *head, Tercet__Pb__ShardStart *root) {
    root->generation = head->generation;
    root->after_index = head->last;
    root->after_chain = head->last_chain;
}

static tc_err start_at_base(struct stream_task *t, const struct stream_shard *group,
                            Tercet__Pb__ShardStart *root) {
    struct stream_head head;
    tc_err err = stream__log_head(t, group, STREAM_HEAD_ARCHIVE, &head);
    TC_TRY(err == TC_ENOTFOUND ? not_started(t, group->group_id) : err);
    root->after_index = head.base.index;
    root->after_chain = head.base.chain;
    return TC_OK;
}

static tc_err find_root(struct stream_task *t, uint64_t capture_id, uint64_t group_id,
                        bool needs_archive, Tercet__Pb__ShardStart *root) {
    struct stream_shard group = {.group_id = group_id};
    struct stream_head head;
    if (stream__log_head(t, &group, STREAM_HEAD_LEADER, &head) != TC_OK || !head.settled ||
        head.sealed || !capture_row_has(&head.row, capture_id))
        return not_started(t, group_id);
    const Tercet__Pb__Partition *p = stream__log_group(t, &group)->partition;
    const bool inherited = head.row.group_id != group_id;
    if (p == NULL || p->group_id != group_id ||
        (needs_archive && !inherited && head.archived < head.row.index))
        return not_started(t, group_id);
    tercet__pb__shard_start__init(root);
    root->group_id = group_id;
    root->start = proto_bytes(tc_arena_dup(&t->arena, proto_slice(p->start)));
    root->end = proto_bytes(tc_arena_dup(&t->arena, proto_slice(p->end)));
    root->period_ms = max_u64(head.row.hlc_ns / STREAM_MS_NS, 1);
    if (!needs_archive && (inherited || head.row.index <= head.trimmed)) {
        start_at_head(&head, root);
        return TC_OK;
    }
    group.generation = inherited ? 0 : head.generation;
    return inherited ? start_at_base(t, &group, root)
                     : start_at_row(t, group, head.row.index, root);
}

static int compare_starts(const void *a, const void *b) {
    const Tercet__Pb__ShardStart *x = a, *y = b;
    return tc_slice_cmp(proto_slice(x->start), proto_slice(y->start));
}

tc_err stream__publish_roots(struct stream_task *t, struct stream *stream,
                             const Tercet__Pb__TableDescriptor *table) {
    const size_t count = table->n_group_ids;
    Tercet__Pb__ShardStart *roots = stream__alloc(t, count, sizeof *roots);
    uint64_t level;
    TC_TRY(stream__read_level(t, &level));
    for (size_t i = 0; i < count; i++)
        TC_TRY(find_root(t, stream->capture_id, table->group_ids[i],
                         level < FORMAT_LEVEL_STREAM_JOURNAL, &roots[i]));
    tc_sort(roots, count, sizeof *roots, compare_starts);
    for (size_t i = 0; i < count && !stream->state.rooted; i++) {
        Tercet__Pb__JournalRecord record = TERCET__PB__JOURNAL_RECORD__INIT;
        Tercet__Pb__ShardStart *list[ROOTS_PER_RECORD];
        const struct tc_slice from = stream->state.rooted_end;
        if (!key_in_range(from, proto_slice(roots[i].start), proto_slice(roots[i].end)))
            continue;
        /* After a merge, the earlier keys of this group may already have a root. */
        roots[i].start = proto_bytes(tc_arena_dup(&t->arena, from));
        record.opened = list;
        record.n_opened = min_u64(count - i, ROOTS_PER_RECORD);
        for (size_t k = 0; k < record.n_opened; k++)
            list[k] = &roots[i + k];
        TC_TRY(stream__publish(t, stream, &record));
    }
    return stream->state.rooted ? TC_OK
                                : STREAM_FAIL(t, TC_EPENDING, "the table is not placed yet");
}
