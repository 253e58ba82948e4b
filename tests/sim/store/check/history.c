/* Checks the clients' history against the archived logs that replay.c has replayed. Every response
 * must be correct at the index it reports.
 *
 * Together with the floor checks in client.c this proves linearizability: the log defines the
 * order, each operation takes effect at its index, and no operation is ordered before one that
 * completed before it started. */
#include "sim/store/check/checker.h"

#include <stdlib.h>

typedef unsigned long ul;

/* Return the position of the version that is current at index. */
static size_t version_at(const struct versions *v, uint64_t index) {
    size_t lo = 0, hi = v->count;
    while (hi - lo > 1) {
        size_t mid = lo + (hi - lo) / 2;
        if (v->at[mid].index <= index)
            lo = mid;
        else
            hi = mid;
    }
    return lo;
}

static void check_seen(const struct checker *j, const struct world_op *op,
                       const struct world_seen *seen) {
    const struct versions *v = &j->keys[seen->key];
    const struct version *is = &v->at[version_at(v, op->index)];
    if (is->stamp != seen->stamp || is->count != seen->count)
        world_fail(j->w,
                   "op %lu (%s) read k%u as written by op %lu (count %lu) at index %lu, where the "
                   "log has op %lu (count %lu)",
                   (ul)op->id, world_op_name(op->kind), seen->key, (ul)seen->stamp, (ul)seen->count,
                   (ul)op->index, (ul)is->stamp, (ul)is->count);
}

/* The item that failed the condition must have existed at some time after the request started. */
static void check_failed_condition(const struct checker *j, const struct world_op *op) {
    const struct versions *v = &j->keys[op->key];
    uint64_t stamp = op->seen[0].stamp;
    bool possible = false;
    for (size_t i = 0; i < v->count; i++) {
        bool lasts = i + 1 == v->count || v->at[i + 1].index > op->floor;
        possible = possible || (lasts && v->at[i].stamp == stamp);
    }
    bool unmet = op->kind == OP_PUT_ABSENT ? stamp != 0 : stamp != op->expected;
    if (!possible || !unmet)
        world_fail(j->w,
                   "op %lu (%s) failed its condition, which the item of op %lu does not explain",
                   (ul)op->id, world_op_name(op->kind), (ul)stamp);
    if (op->logged && !op->maybe_applied)
        world_fail(j->w, "op %lu (%s) failed its condition but is in the log at %lu", (ul)op->id,
                   world_op_name(op->kind), (ul)op->logged);
}

static void check_range(const struct checker *j, const struct world_op *op) {
    const struct world_group *part = &j->w->groups[op->part];
    uint32_t at = 0, keys = part->to - part->from;
    uint32_t limit = op->cut_short && op->seen_count < op->limit ? op->seen_count : op->limit;
    for (uint32_t i = 0; i < keys && at < limit; i++) {
        uint32_t key = op->reverse ? part->to - 1 - i : part->from + i;
        const struct versions *v = &j->keys[key];
        if (v->at[version_at(v, op->index)].stamp == 0)
            continue;
        if (at >= op->seen_count || op->seen[at].key != key) {
            world_fail(j->w, "op %lu (%s) at index %lu lacks k%u", (ul)op->id,
                       world_op_name(op->kind), (ul)op->index, key);
            return;
        }
        check_seen(j, op, &op->seen[at++]);
    }
    if (at < op->seen_count)
        world_fail(j->w, "op %lu (%s) at index %lu returned an extra item", (ul)op->id,
                   world_op_name(op->kind), (ul)op->index);
}

static void check_op(const struct checker *j, const struct world_op *op) {
    if (!op->done || op->err == TC_EUNKNOWN)
        return;
    if (op->err == TC_OK && op->index > j->w->archives[op->part].count)
        world_fail(j->w, "op %lu (%s) returned index %lu, which was never committed", (ul)op->id,
                   world_op_name(op->kind), (ul)op->index);
    else if (op->err != TC_OK)
        check_failed_condition(j, op);
    else if (op->kind == OP_RANGE || op->kind == OP_RANGE_EVENTUAL)
        check_range(j, op);
    else if (world_op_is_write(op->kind) && op->logged != op->index)
        world_fail(j->w, "acknowledged write lost: op %lu (%s) at %lu; the log has it at %lu",
                   (ul)op->id, world_op_name(op->kind), (ul)op->index, (ul)op->logged);
    else if (!world_op_is_write(op->kind))
        check_seen(j, op, &op->seen[0]);
}

/* Check the counter without using the log: every acknowledged increment is counted, and none
 * twice. */
static void check_counter(const struct checker *j) {
    uint64_t acked = 0, unknown = 0, is = checker_newest(j, 0)->count;
    for (uint64_t i = 0; i < j->w->op_count; i++) {
        const struct world_op *op = j->w->ops[i];
        bool adds = op->group == j->group && op->key == 0 && op->kind == OP_ADD;
        acked += adds && op->done && op->err == TC_OK;
        unknown += adds && (!op->done || op->err != TC_OK);
    }
    if (is < acked || is > acked + unknown)
        world_fail(
            j->w,
            "the counter of group %u is %lu after %lu acknowledged and %lu uncertain increments",
            j->group, (ul)is, (ul)acked, (ul)unknown);
}

static void check_group(struct checker *j) {
    for (uint32_t k = 0; k < WORLD_KEYS_MAX; k++)
        checker_add_version(j, k, (struct version){0, 0, 0, 0});
    checker_replay(j);
    for (uint64_t i = 0; i < j->w->op_count && !j->w->failed; i++)
        if (j->w->ops[i]->group == j->group)
            check_op(j, j->w->ops[i]);
    if (!j->w->failed)
        check_counter(j);
    for (uint32_t k = 0; k < WORLD_KEYS_MAX; k++)
        free(j->keys[k].at);
}

void world_check_history(struct world *w) {
    for (uint32_t g = 0; g < w->swarm.groups && !w->failed; g++) {
        struct checker j = {.w = w, .group = g, .part = g};
        check_group(&j);
    }
}
