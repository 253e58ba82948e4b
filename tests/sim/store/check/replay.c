/* Replays each group's archived log from its first entry. Every entry must be the correct result of
 * its request in the state at that point, and no request may appear twice. */
#include "sim/store/check/checker.h"

#include "base/assert.h"
#include "base/hash.h"
#include "base/minmax.h"
#include "core/entry/entry.h"
#include "core/paxos/paxos.h"

#include <stdlib.h>

/* The entry that ends a group's log: a SPLIT, SEAL or MERGE. */
struct log_end {
    uint64_t index; /* 0: the log has not ended */
    uint16_t type;
    uint64_t chain;
    uint64_t hlc_ns; /* hybrid time of the log's newest entry */
    struct tc_slice body;
};

typedef unsigned long ul;

const struct version *checker_newest(const struct checker *j, uint32_t key) {
    return &j->keys[key].at[j->keys[key].count - 1];
}

void checker_add_version(struct checker *j, uint32_t key, struct version v) {
    struct versions *to = &j->keys[key];
    to->at = realloc(to->at, (to->count + 1) * sizeof *to->at);
    TC_ASSERT(to->at != NULL);
    to->at[to->count++] = v;
}

/* Return why the mutation is not the result of applying op to `old`, or NULL if it is. */
static const char *wrong_effect(const struct world_op *op, const struct version *old,
                                const struct entry_mutation *m, const struct world_seen *now) {
    bool deletes = m->op == ENTRY_DELETE;
    if ((op->kind == OP_DELETE) != deletes)
        return "the entry confuses a put with a delete";
    if (!deletes && now->stamp != op->id)
        return "the item belongs to another operation";
    if (op->kind == OP_PUT_ABSENT && old->stamp != 0)
        return "the item already existed";
    if (op->kind == OP_PUT_IF && old->stamp != op->expected)
        return "the existing item does not meet the condition";
    if (op->kind == OP_ADD && now->count != old->count + 1)
        return "the counter did not increase by one";
    if (op->kind != OP_ADD && !deletes && tc_hash64(m->item, 0) != op->item_hash)
        return "the item is not what was sent";
    return NULL;
}

static void replay_mutation(struct checker *j, struct world_op *op, uint64_t index,
                            const struct entry_mutation *m) {
    struct world *w = j->w;
    const struct world_group *g = &w->groups[j->group];
    uint32_t key = world_key_find(w, g, m->key);
    const struct world_group *part = &w->groups[j->part];
    if (key != op->key || op->group != j->group || key < part->from || key >= part->to) {
        world_fail(w, "op %lu was applied to the wrong key, at %lu", (ul)op->id, (ul)index);
        return;
    }
    struct world_seen now = world_item_read(g, key, m->item);
    const char *wrong = wrong_effect(op, checker_newest(j, key), m, &now);
    if (wrong)
        world_fail(w, "op %lu (%s) at %lu of group %u: %s", (ul)op->id, world_op_name(op->kind),
                   (ul)index, j->group, wrong);
    if (op->logged)
        world_fail(w, "op %lu (%s) was applied twice: at %lu and at %lu", (ul)op->id,
                   world_op_name(op->kind), (ul)op->logged, (ul)index);
    op->logged = index;
    checker_add_version(
        j, key, (struct version){index, now.stamp, now.count, world_derived_expiry_s(m->item)});
}

/* Derived rows are checked elsewhere against their items (index_check.c, derived.c). */
static bool is_auxiliary(struct tc_slice key) {
    return key.len > 8 && key.data[8] >= 0x10;
}

/* Return true if the write contains only auxiliary rows, which the leader writes on its own. */
static bool has_only_auxiliary_rows(const struct entry_write *e) {
    struct entry_mutation m;
    for (struct entry_iter it = entry_iter(e); entry_next(&it, &m);)
        if (!is_auxiliary(m.key))
            return false;
    return true;
}

/* The first mutation is the item's. Only auxiliary rows may follow it. */
static void replay_mutations(struct checker *j, struct world_op *op, uint64_t index,
                             const struct entry_write *e) {
    struct entry_iter it = entry_iter(e);
    struct entry_mutation m;
    if (entry_next(&it, &m))
        replay_mutation(j, op, index, &m);
    while (entry_next(&it, &m))
        if (!(j->w->swarm.indexed || world_has_derived_rows(j->w, j->group)) ||
            !is_auxiliary(m.key))
            world_fail(j->w, "entry %lu of group %u writes a second item", (ul)index, j->group);
}

/* Replay a write that no client requested: the deletion of an expired item, or auxiliary rows
 * only. */
static void replay_leader_write(struct checker *j, uint64_t index, const struct entry_write *e) {
    struct world *w = j->w;
    struct entry_mutation m;
    struct entry_iter it = entry_iter(e);
    if (has_only_auxiliary_rows(e) || !entry_next(&it, &m))
        return;
    uint32_t key = world_key_find(w, &w->groups[j->group], m.key);
    const struct version *is = key < WORLD_KEYS_MAX ? checker_newest(j, key) : NULL;
    bool due = is && m.op == ENTRY_DELETE && is->stamp != 0 && is->due_s != 0 &&
               is->due_s <= e->hlc_ns / 1000000000u;
    if (!due) {
        world_fail(w, "entry %lu of group %u deletes an item that has not expired", (ul)index,
                   j->group);
        return;
    }
    w->derived.expired_count++;
    checker_add_version(j, key, (struct version){index, 0, 0, 0});
    while (entry_next(&it, &m))
        if (!is_auxiliary(m.key))
            world_fail(w, "entry %lu of group %u deletes a second item", (ul)index, j->group);
}

static bool is_client_request(const struct world *w, const uint64_t id[2]) {
    return id[0] != 0 && id[0] <= w->op_count && id[1] == w->seed;
}

/* Return true for the table with the global index, whose leaders write outbox rows on their own. */
static bool is_indexed(const struct checker *j) {
    return j->w->swarm.indexed && j->group == j->w->index.base;
}

/* Hybrid time must increase strictly along a log, and a time ahead of the true time can only come
 * from a wrong clock. Every body that has a time starts with a version byte and that time. */
static void check_time(struct checker *j, uint64_t index, uint64_t at_ns, struct tc_slice body) {
    struct tc_reader reader = tc_reader(body);
    (void)tc_reader_u8(&reader);
    uint64_t hlc_ns = tc_reader_u64(&reader);
    if (hlc_ns <= j->hlc_ns)
        world_fail(j->w, "time of group %u does not increase at entry %lu", j->part, (ul)index);
    j->hlc_ns = hlc_ns;
    if (j->w->swarm.clocks && hlc_ns > world_clock_latest_ns(j->w, at_ns))
        world_fail(j->w, "entry %lu of group %u was written %lu s after it was archived", (ul)index,
                   j->group, (ul)((hlc_ns - world_clock_latest_ns(j->w, at_ns)) / 1000000000u));
}

static void replay_write(struct checker *j, uint64_t index, struct tc_slice body) {
    struct world *w = j->w;
    struct entry_write e;
    uint64_t id[2];
    if (entry_write_decode(body, &e) != TC_OK) {
        world_fail(w, "entry %lu of group %u cannot be read", (ul)index, j->group);
        return;
    }
    memcpy(id, e.request_id, sizeof id);
    bool own = !is_client_request(w, id) && (world_has_derived_rows(w, j->group) ||
                                             (is_indexed(j) && has_only_auxiliary_rows(&e)));
    if (!own && !is_client_request(w, id)) {
        world_fail(w, "entry %lu of group %u belongs to no request", (ul)index, j->group);
        return;
    }
    if (!own && w->swarm.outages &&
        e.hlc_ns < world_clock_earliest_ns(w, w->ops[id[0] - 1]->invoked_ns))
        world_fail(w, "entry %lu of group %u has a time from before an outage", (ul)index, j->part);
    if (own)
        replay_leader_write(j, index, &e);
    else
        replay_mutations(j, w->ops[id[0] - 1], index, &e);
}

/* Only LEAD entries may follow the sealing entry. Returns false if this entry violates that. */
static bool check_sealed(struct checker *j, uint64_t index, uint64_t seal, uint16_t type) {
    if (seal == 0 || type == PAXOS_LEAD)
        return true;
    world_fail(j->w, "entry %lu of group %u follows the sealing entry at %lu", (ul)index, j->part,
               (ul)seal);
    return false;
}

static void replay_log(struct checker *j, struct log_end *end) {
    const struct world_archive *a = &j->w->archives[j->part];
    uint64_t chain = a->base_chain;
    for (uint64_t i = a->base + 1; i <= a->count && !j->w->failed; i++) {
        const struct world_entry *e = &a->entries[i - 1 - a->base];
        struct paxos_entry p = {.index = i,
                                .ballot = e->ballot,
                                .body_crc = e->body_crc,
                                .body_len = (uint32_t)e->body.len,
                                .type = e->type};
        chain = paxos_chain(j->w->groups[j->part].group_id, chain, &p);
        if (chain != e->chain)
            world_fail(j->w, "I9: the archive's chain breaks at %lu of group %u", (ul)i, j->part);
        if (!check_sealed(j, i, end->index, e->type))
            return;
        if (paxos_entry_seals(e->type))
            *end = (struct log_end){
                .index = i, .type = e->type, .body = tc_buf_slice(&e->body), .chain = chain};
        if (e->type == PAXOS_WRITE || e->type == PAXOS_SCRUB || paxos_entry_seals(e->type))
            check_time(j, i, e->at_ns, tc_buf_slice(&e->body));
        if (e->type == PAXOS_WRITE)
            replay_write(j, i, tc_buf_slice(&e->body));
    }
    end->hlc_ns = j->hlc_ns;
}

/* Compute a child's base index and time from its parent's SPLIT. Returns false if that entry does
 * not name this child. */
static bool begin_half(const struct checker *j, const struct log_end *parent, uint64_t *ret_base,
                       uint64_t *ret_hlc_ns) {
    const struct world_group *g = &j->w->groups[j->part];
    struct entry_split s;
    if (parent->type != PAXOS_SPLIT || entry_split_decode(parent->body, &s) != TC_OK ||
        (s.group_ids[0] != g->group_id && s.group_ids[1] != g->group_id))
        return false;
    *ret_base = parent->index;
    *ret_hlc_ns = max_u64(s.hlc_ns, parent->hlc_ns);
    return true;
}

/* The same for a merged group, which starts after the ends of both parents. */
static bool begin_merged(const struct checker *j, const struct log_end *left,
                         const struct log_end *right, uint64_t *ret_base, uint64_t *ret_hlc_ns) {
    const struct world_group *g = &j->w->groups[j->part];
    struct entry_merge m;
    struct entry_seal s;
    if (left->type != PAXOS_MERGE || entry_merge_decode(left->body, &m) != TC_OK ||
        right->type != PAXOS_SEAL || entry_seal_decode(right->body, &s) != TC_OK ||
        m.merged_group_id != g->group_id || s.merged_group_id != g->group_id ||
        m.right_index != right->index || m.right_chain != right->chain ||
        m.right_group_id != j->w->groups[g->right].group_id || m.hlc_ns <= s.hlc_ns)
        return false;
    *ret_base = max_u64(left->index, right->index);
    *ret_hlc_ns = max_u64(max_u64(m.hlc_ns, s.hlc_ns), max_u64(left->hlc_ns, right->hlc_ns));
    return true;
}

static void replay_part(struct checker *j, struct log_end *ends) {
    const struct world_group *g = &j->w->groups[j->part];
    const struct world_archive *a = &j->w->archives[j->part];
    uint64_t base = 0, hlc_ns = 0;
    bool begins = g->parent == j->part ||
                  (g->right ? begin_merged(j, &ends[g->parent], &ends[g->right], &base, &hlc_ns)
                            : begin_half(j, &ends[g->parent], &base, &hlc_ns));
    if (a->count == 0)
        return;
    if (!begins || a->base != base) {
        world_fail(j->w, "the log of group %u begins at %lu, not where its parents end (%lu)",
                   j->part, (ul)a->base, (ul)base);
        return;
    }
    j->hlc_ns = hlc_ns;
    replay_log(j, &ends[j->part]);
}

/* Parents are replayed first because they have lower numbers. */
void checker_replay(struct checker *j) {
    struct log_end ends[WORLD_GROUPS_MAX] = {{0}};
    for (j->part = 0; j->part < j->w->group_count && !j->w->failed; j->part++)
        if (j->w->groups[j->part].root == j->group)
            replay_part(j, ends);
}
