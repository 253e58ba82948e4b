/* The checker of invariants 1 and 2 of docs/internals/protocols/streams.md. It replays the archived
 * logs, parents first, and derives from the mutations alone what each change list must contain. */
#include "sim/store/world.h"

#include "base/assert.h"
#include "base/hash.h"
#include "base/probe.h"
#include "core/cluster/format_levels.h"
#include "core/entry/change.h"
#include "core/index/index_aux.h"
#include "core/paxos/entry.h"
#include "core/stream/capture.h"

#include <inttypes.h>
#include <stdlib.h>

struct change_checker {
    struct world *w;
    uint32_t group;
    struct tc_slice items[WORLD_ROOTS_MAX][WORLD_KEYS_MAX]; /* point into the archive */
    struct tc_buf rows[WORLD_GROUPS_MAX];                   /* each group's latest capture row */
};

static struct capture_row current_row(const struct change_checker *c) {
    struct capture_row row;
    if (capture_row_decode(tc_buf_slice(&c->rows[c->group]), &row) != TC_OK)
        world_fail(c->w, "group %u has an invalid capture row", c->group);
    return row;
}

/* ---- one entry; each function returns what is wrong, or NULL */

static const char *check_change(const struct change_checker *c, const struct entry_write *e,
                                const struct entry_change *change, struct tc_slice old) {
    const struct capture_row row = current_row(c);
    const bool by_client = memcmp(e->request_id + 8, &c->w->seed, 8) == 0;
    bool old_images = false;
    for (size_t i = 0; i < row.count; i++)
        old_images = old_images || row.at[i].old_images;
    if ((change->kind == ENTRY_INSERT) != (old.len == 0))
        return "a change has the wrong kind";
    if (change->cause != (by_client ? ENTRY_BY_CLIENT : ENTRY_BY_TTL))
        return "a change has the wrong cause";
    if (!tc_slice_eq(change->old_image, old_images ? old : TC_SLICE_EMPTY))
        return "an old image is not the previous new image";
    return NULL;
}

static const char *replay_item(struct change_checker *c, const struct entry_mutation *m,
                               struct entry_change_iter *changes) {
    const uint32_t root = c->w->groups[c->group].root;
    const uint32_t key = world_key_find(c->w, &c->w->groups[root], m->key);
    struct entry_change change;
    TC_ASSERT(key < WORLD_KEYS_MAX);
    const struct tc_slice old = c->items[root][key];
    c->items[root][key] = m->item;
    if (changes->write->period == 0 || tc_slice_eq(old, m->item))
        return NULL;
    if (!entry_change_next(changes, &change) || !tc_slice_eq(change.mutation.key, m->key))
        return "an item changes without a record";
    return check_change(c, changes->write, &change, old);
}

static const char *replay_row(struct change_checker *c, uint64_t index, const struct entry_write *e,
                              struct tc_slice value) {
    tc_buf_clear(&c->rows[c->group]);
    tc_buf_append_slice(&c->rows[c->group], value);
    const struct capture_row row = current_row(c);
    if (c->w->swarm.format_level < FORMAT_LEVEL_STREAMS)
        return "a capture row is written before the upgrade is finalized";
    if (e->mutation_count != 1)
        return "the capture row is not the only mutation";
    if (row.count > 0 && (row.index != index || row.hlc_ns > e->hlc_ns ||
                          row.group_id != c->w->groups[c->group].group_id))
        return "the capture row does not name its entry";
    return NULL;
}

static const char *replay_write(struct change_checker *c, uint64_t index, struct tc_slice body) {
    struct entry_write e;
    struct entry_mutation m;
    struct entry_change extra;
    const char *wrong = NULL;
    if (entry_write_decode(body, &e) != TC_OK || e.period != current_row(c).index)
        return "the period is not that of the capture row";
    struct entry_change_iter changes = entry_change_iter(&e);
    for (struct entry_iter it = entry_iter(&e); wrong == NULL && entry_next(&it, &m);) {
        if (tc_slice_eq(m.key, capture_row_key()))
            wrong = replay_row(c, index, &e, m.item);
        else if (!index_key_is_auxiliary(m.key))
            wrong = replay_item(c, &m, &changes);
    }
    if (wrong == NULL && entry_change_next(&changes, &extra))
        return "a record belongs to no change of an item";
    return wrong;
}

/* ---- one group */

/* row_hashes[i] belongs to index base + i. LEAD entries after a seal need not be archived. */
static void check_claims(const struct change_checker *c, const uint64_t *row_hashes) {
    const struct world_archive *a = &c->w->archives[c->group];
    const struct tc_buf *claims = &c->w->captures.claims;
    struct world_log_claim claim;
    for (size_t at = 0; at < claims->len; at += sizeof claim) {
        memcpy(&claim, claims->data + at, sizeof claim);
        if (claim.group != c->group ||
            (claim.index > a->count && world_end_archived(c->w, c->group)))
            continue;
        const uint64_t i = claim.index - a->base;
        if (i > a->count - a->base || claim.chain != (i ? a->entries[i - 1].chain : a->base_chain))
            world_fail(c->w, "ReadLog: entry %" PRIu64 " of group %u was never committed",
                       claim.index, c->group);
        else if (claim.has_row && claim.row_hash != row_hashes[i])
            world_fail(c->w, "ReadLog: wrong capture row at %" PRIu64 " of group %u", claim.index,
                       c->group);
    }
}

static void check_final_row(const struct change_checker *c) {
    const struct world *w = c->w;
    const uint32_t root = w->groups[c->group].root;
    const struct capture_row row = current_row(c);
    const bool captures =
        w->swarm.format_level >= FORMAT_LEVEL_STREAMS &&
        (w->swarm.indexed ? root == w->index.base : world_has_derived_rows(w, root));
    bool matches = row.count == (captures ? w->captures.wanted_count : 0);
    for (size_t i = 0; matches && i < row.count; i++)
        matches = row.at[i].id == w->captures.wanted[i].id;
    if (!matches)
        world_fail(c->w, "liveness: the capture row of group %u differs from its schema", c->group);
}

static void inherit_row(struct change_checker *c) {
    const struct world_group *g = &c->w->groups[c->group];
    const struct tc_slice left = tc_buf_slice(&c->rows[g->parent]);
    const struct tc_slice right = g->right ? tc_buf_slice(&c->rows[g->right]) : left;
    if ((left.len == 0) != (right.len == 0))
        TC_PROBE("sim: only one parent of a merge has a capture row");
    capture_row_merge(left, right, &c->rows[c->group]);
}

static void check_group(struct change_checker *c) {
    const struct world_archive *a = &c->w->archives[c->group];
    uint64_t *row_hashes = calloc(a->count - a->base + 1, sizeof *row_hashes);
    TC_ASSERT(row_hashes != NULL);
    inherit_row(c);
    row_hashes[0] = tc_hash64(tc_buf_slice(&c->rows[c->group]), 0);
    for (uint64_t i = 1; i <= a->count - a->base && !c->w->failed; i++) {
        const struct world_entry *e = &a->entries[i - 1];
        const char *wrong =
            e->type == PAXOS_WRITE ? replay_write(c, a->base + i, tc_buf_slice(&e->body)) : NULL;
        if (wrong)
            world_fail(c->w, "entry %" PRIu64 " of group %u: %s", a->base + i, c->group, wrong);
        row_hashes[i] = tc_hash64(tc_buf_slice(&c->rows[c->group]), 0);
    }
    check_claims(c, row_hashes);
    if (world_group_is_leaf(c->w, c->group))
        check_final_row(c);
    free(row_hashes);
}

void world_capture_check(struct world *w) {
    struct change_checker c = {.w = w};
    for (; c.group < w->group_count && !w->failed; c.group++)
        if (w->groups[c.group].root < w->swarm.groups && w->archives[c.group].count > 0)
            check_group(&c);
    for (uint32_t g = 0; g < w->group_count; g++)
        tc_buf_deinit(&c.rows[g]);
}
