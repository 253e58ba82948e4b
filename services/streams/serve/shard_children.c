/* Derives a shard's children from its end, and decides when the journal may name them. */
#include "streams/serve/ending.h"

#include "core/cluster/format_levels.h"
#include "core/key/key.h"

/* ---- following an entry */

/* Add a child with the parent's range, which starts right after the parent's end. */
static Tercet__Pb__ShardStart *add_child(struct ending *e, uint64_t group_id, uint64_t end_ms) {
    Tercet__Pb__ShardStart *child = &e->children[e->record.n_opened];
    e->list[e->record.n_opened++] = child;
    tercet__pb__shard_start__init(child);
    child->start = proto_bytes(e->shard->start);
    child->end = proto_bytes(e->shard->end);
    child->group_id = group_id;
    child->generation = e->generation;
    child->after_index = e->entry.index;
    child->after_chain = e->entry.chain;
    child->period_ms = e->shard->period_ms;
    child->earliest_s = max_u64(e->shard->earliest_s, end_ms / 1000) + 1;
    child->parent_id = stream__strdup(e->task, e->shard->id);
    return child;
}

static tc_err follow_capture_row(struct ending *e, uint64_t capture_id) {
    struct entry_write w;
    struct tc_slice value;
    struct capture_row row;
    TC_TRY(entry_write_decode(e->entry.body, &w));
    if (!stream__writes_capture_row(&w, &value))
        return TC_ECORRUPT;
    TC_TRY(capture_row_decode(value, &row));
    const uint64_t time_ms = w.hlc_ns / STREAM_MS_NS;
    if (capture_row_has(&row, capture_id))
        add_child(e, e->shard->group_id, time_ms)->period_ms = time_ms;
    return TC_OK;
}

static tc_err follow_split(struct ending *e) {
    struct entry_split split;
    TC_TRY(entry_split_decode(e->entry.body, &split));
    const bool has_left = tc_slice_cmp(e->shard->start, split.key) < 0;
    const bool has_right = key_in_range(split.key, TC_SLICE_EMPTY, e->shard->end);
    if (has_left)
        add_child(e, split.group_ids[0], split.hlc_ns / STREAM_MS_NS);
    if (has_right)
        add_child(e, split.group_ids[1], split.hlc_ns / STREAM_MS_NS);
    if (has_left && has_right)
        e->children[0].end = e->children[1].start = proto_bytes(split.key);
    return TC_OK;
}

static tc_err follow_entry(struct ending *e, uint64_t capture_id) {
    struct entry_seal seal;
    struct entry_merge merge;
    switch (e->entry.type) {
    case PAXOS_SPLIT:
        return follow_split(e);
    case PAXOS_SEAL:
        TC_TRY(entry_seal_decode(e->entry.body, &seal));
        if (!TC_MUTANT("stream-merge-drops-right-shard"))
            add_child(e, seal.merged_group_id, seal.hlc_ns / STREAM_MS_NS);
        return TC_OK;
    case PAXOS_MERGE:
        TC_TRY(entry_merge_decode(e->entry.body, &merge));
        add_child(e, merge.merged_group_id, merge.hlc_ns / STREAM_MS_NS);
        return TC_OK;
    default:
        return follow_capture_row(e, capture_id);
    }
}

/* ---- children in new groups */

static enum stream_side side_of_seal(const void *user, const struct archive_entry *e) {
    (void)user;
    if (paxos_entry_seals(e->type))
        return STREAM_AFTER;
    return e->type == PAXOS_WRITE ? STREAM_BEFORE : STREAM_UNKNOWN;
}

static tc_err base_after_merge(const struct archive_entry *e, uint64_t group_id,
                               struct paxos_mark *ret_base) {
    struct entry_merge m;
    if (e->type != PAXOS_MERGE || entry_merge_decode(e->body, &m) != TC_OK ||
        m.merged_group_id != group_id)
        return TC_ECORRUPT;
    const struct paxos_mark left = {e->index, e->ballot, e->chain};
    const struct paxos_mark right = {.index = m.right_index, .chain = m.right_chain};
    *ret_base = paxos_merged_base(&left, &right, group_id);
    return TC_OK;
}

/* Compute where a successor's log begins, as its replicas do. A SEAL needs the left group's MERGE.
 */
static tc_err compute_base(const struct ending *e, uint64_t group_id, struct paxos_mark *ret_base) {
    const struct paxos_mark end = {e->entry.index, e->entry.ballot, e->entry.chain};
    struct entry_seal seal;
    struct stream_head head;
    struct stream_found merge;
    if (e->entry.type == PAXOS_MERGE)
        return base_after_merge(&e->entry, group_id, ret_base);
    if (e->entry.type == PAXOS_SPLIT) {
        *ret_base = paxos_child_base(&end, group_id);
        return TC_OK;
    }
    TC_TRY(entry_seal_decode(e->entry.body, &seal));
    struct stream_shard left = {.group_id = seal.left_group_id};
    TC_TRY(stream__log_head(e->task, &left, STREAM_HEAD_PLACED, &head));
    left.generation = head.generation;
    left.after_index = head.from_archive ? head.base.index : head.trimmed;
    const tc_err err = stream__log_search(e->task, &left, head.last, side_of_seal, NULL, &merge);
    if (err == TC_EEND)
        return STREAM_FAIL(e->task, TC_EPENDING, "group %" PRIu64 " has not merged yet",
                           left.group_id);
    return err == TC_OK ? base_after_merge(&merge.entry, group_id, ret_base) : err;
}

/* Errors include TC_ENOTFOUND: the successor is not archived yet. */
static tc_err find_base(const struct ending *e, uint64_t group_id, bool needs_archive,
                        struct paxos_mark *ret_base) {
    const struct stream_shard successor = {.group_id = group_id};
    struct stream_head head;
    if (!needs_archive && compute_base(e, group_id, ret_base) == TC_OK)
        return TC_OK;
    TC_TRY(stream__log_head(e->task, &successor, STREAM_HEAD_ARCHIVE, &head));
    *ret_base = head.base;
    return head.has_parent ? TC_OK : compute_base(e, group_id, ret_base);
}

static tc_err start_at_bases(struct ending *e, bool needs_archive) {
    size_t missing = 0;
    for (size_t i = 0; i < e->record.n_opened; i++) {
        Tercet__Pb__ShardStart *child = &e->children[i];
        struct paxos_mark base = {0};
        tc_err err = find_base(e, child->group_id, needs_archive, &base);
        if (err == TC_ENOTFOUND) {
            missing++;
            continue;
        }
        TC_TRY(err);
        child->generation = 0; /* see paxos_child_ballot */
        child->after_index = base.index;
        child->after_chain = base.chain;
    }
    if (missing > 0 && e->table.descriptor)
        return STREAM_FAIL(e->task, TC_EPENDING,
                           "the successor of group %" PRIu64 " is not archived yet",
                           e->shard->group_id);
    if (missing == e->record.n_opened) /* the table was deleted in the middle of the operation */
        e->record.n_opened = 0;
    return TC_OK;
}

/* ---- children after a recovery or a gap */

/* Return the time of a write that has survived, because a recovery may have dropped the one that
 * began the shard's period. */
static uint64_t surviving_period_ms(const struct ending *e) {
    const struct stream_shard *shard = e->shard, *parent;
    while (shard->group_id == e->shard->group_id && shard->after_index >= e->entry.index &&
           (parent = stream_state_find(&e->stream->state, shard->parent_number)) != NULL)
        shard = parent;
    return shard->period_ms;
}

/* Such an end has no time, so take that of the next write, or else the present. */
static tc_err continue_in_group(struct ending *e) {
    struct stream_found first;
    struct entry_write w = {0};
    uint64_t end_ms = 0;
    const tc_err err = stream__find_write(e, e->entry.index - 1, &first);
    if (err == TC_EEND) {
        TC_TRY(e->task->env->cluster_ms(e->task->user, &end_ms));
    } else {
        TC_TRY(err);
        TC_TRY(entry_write_decode(first.entry.body, &w));
        end_ms = w.hlc_ns / STREAM_MS_NS;
    }
    Tercet__Pb__ShardStart *child = add_child(e, e->shard->group_id, end_ms);
    child->period_ms = surviving_period_ms(e);
    if (e->kind == ENDING_GAP) {
        child->after_index = e->entry.index - 1;
        child->after_chain = e->chain_before;
    }
    return TC_OK;
}

/* ---- when an end may be published */

static bool is_group_listed(const struct ending *e) {
    const Tercet__Pb__TableDescriptor *d = e->table.descriptor;
    for (size_t i = 0; d && i < d->n_group_ids; i++)
        if (d->group_ids[i] == e->shard->group_id)
            return true;
    return false;
}

/* After a recovery, autoadmin repeats a dropped split or merge with the same group ids. It never
 * does so once it has recorded the successors, and those records precede the journal's in the
 * system group's log. */
static tc_err are_successors_recorded(const struct ending *e, bool *ret_recorded) {
    *ret_recorded = e->table.descriptor && !is_group_listed(e);
    for (size_t i = 0; *ret_recorded && i < e->record.n_opened; i++) {
        struct system_record placement;
        TC_TRY(stream__get_placement(e->task, e->children[i].group_id, &placement));
        *ret_recorded = placement.version != 0;
    }
    return TC_OK;
}

/* A replica may never learn that its last entries were archived, so the archive is asked too,
 * unless the table's record will soon make that unnecessary. */
static tc_err require_archived(struct ending *e, uint64_t level) {
    const uint64_t index = min_u64(e->entry.index, e->head.last);
    struct stream_head head = e->head;
    tc_err err = TC_OK;
    if (head.archived < index &&
        (level < FORMAT_LEVEL_STREAM_JOURNAL || !e->table.wanted || !is_group_listed(e)))
        err = stream__log_head(e->task, e->shard, STREAM_HEAD_ARCHIVE, &head);
    if (err != TC_OK && err != TC_ENOTFOUND)
        return err;
    if (head.archived >= index && head.generation >= e->generation &&
        head.generation <= e->head.generation)
        return TC_OK;
    return STREAM_FAIL(e->task, TC_EPENDING, "the end of %s is not %s yet", e->shard->id,
                       level < FORMAT_LEVEL_STREAM_JOURNAL ? "archived"
                                                           : "archived or recorded by autoadmin");
}

static tc_err add_children(struct ending *e, uint64_t level) {
    struct stream_task *t = e->task;
    const bool rewound =
        e->table.capture && e->table.capture->rewound && e->generation > e->shard->generation;
    if (e->kind != ENDING_ENTRY)
        return e->kind == ENDING_DISABLED || rewound ? TC_OK : continue_in_group(e);
    if (follow_entry(e, e->stream->capture_id) != TC_OK)
        return STREAM_FAIL(t, TC_ECORRUPT,
                           "entry %" PRIu64 " of group %" PRIu64 " does not continue %s",
                           e->entry.index, e->shard->group_id, e->shard->id);
    if (e->entry.type != PAXOS_WRITE || e->record.n_opened > 0 || !e->table.wanted)
        return TC_OK;
    TC_TRY(stream__read_table(t, e->stream, &e->table)); /* it may have just been disabled */
    if (!e->table.wanted)
        return TC_OK;
    if (level < FORMAT_LEVEL_STREAM_JOURNAL)
        return STREAM_FAIL(t, TC_ECORRUPT, "group %" PRIu64 " has ended a stream that is enabled",
                           e->shard->group_id);
    /* A recovery has rewound the catalog or the group's schema. The group will get the capture
     * again, and the child stands for the writes until then. */
    return continue_in_group(e);
}

tc_err stream__derive_children(struct ending *e) {
    const bool ends_group = e->kind == ENDING_ENTRY && paxos_entry_seals(e->entry.type);
    bool is_final = true;
    uint64_t level;
    TC_TRY(stream__read_level(e->task, &level));
    TC_TRY(add_children(e, level));
    if (ends_group)
        TC_TRY(are_successors_recorded(e, &is_final));
    const bool needs_archive = level < FORMAT_LEVEL_STREAM_JOURNAL || !is_final;
    if (needs_archive)
        TC_TRY(require_archived(e, level));
    return ends_group ? start_at_bases(e, needs_archive) : TC_OK;
}
