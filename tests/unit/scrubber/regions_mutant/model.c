#include "model.h"

#include "base/assert.h"
#include "core/global/rules.h"
#include "core/key/key.h"
#include "proto/arena.h"
#include "replicator/global/hold.h"

enum {
    KEY_BYTES = 9,
    EPOCH = 3,
};

struct tc_slice model_key(size_t number) {
    static uint8_t keys[MODEL_KEYS][KEY_BYTES];
    keys[number][0] = (uint8_t)(number + 1);
    return tc_slice(keys[number], KEY_BYTES);
}

/* Some items are longer than a hash, because a reference stores those differently. */
static struct tc_slice bytes_of(const struct model_item *item) {
    static uint64_t words[4];
    words[0] = item->value;
    return tc_slice(words, item->value % 2 ? sizeof words : sizeof words[0]);
}

/* ---- replication */

static void deliver(struct model *m, size_t key, struct model_region *to) {
    for (size_t i = 0; i < m->count; i++)
        if (m->regions[i].items[key].time_ns > to->items[key].time_ns)
            to->items[key] = m->regions[i].items[key];
}

static void deliver_all(struct model *m) {
    for (size_t i = 0; i < m->count; i++)
        for (size_t key = 0; key < MODEL_KEYS; key++)
            deliver(m, key, &m->regions[i]);
    m->complete_ns = m->time_ns;
}

static void run_round(struct model *m, struct model_region *r) {
    if (r->progress.hold != 0 && !m->loses_holds)
        return;
    global_hold_clear(&r->progress);
    r->group.floor_ns = r->progress.floor_ns = m->complete_ns;
    for (size_t key = 0; key < MODEL_KEYS; key++)
        if (r->items[key].time_ns <= m->complete_ns && tc_prng_chance(&m->rng, 3, 4))
            r->items[key].has_version_row = false;
}

void model_run(struct model *m, uint64_t steps) {
    while (steps-- > 0) {
        struct model_region *r = &m->regions[tc_prng_below(&m->rng, m->count)];
        const size_t key = tc_prng_below(&m->rng, MODEL_KEYS);
        if (key % MODEL_COLD_EVERY != 0 && tc_prng_chance(&m->rng, m->write_percent, 100))
            r->items[key] = (struct model_item){++m->time_ns, tc_prng_below(&m->rng, 4), true};
        deliver(m, tc_prng_below(&m->rng, MODEL_KEYS), r);
        if (tc_prng_chance(&m->rng, 1, 30))
            deliver_all(m);
        if (tc_prng_chance(&m->rng, 1, 10))
            run_round(m, r);
    }
}

void model_init(struct model *m, uint64_t seed, size_t regions) {
    *m = (struct model){.rng = tc_prng(seed), .count = regions, .now_ms = 1};
    struct model_region r = {.group = {.phase = GLOBAL_SERVING, .epoch = EPOCH},
                             .progress = TERCET__PB__GLOBAL_PROGRESS__INIT,
                             .calls_left = UINT64_MAX};
    const uint64_t density = tc_prng_below(&m->rng, 5);
    r.progress.epoch = EPOCH;
    for (size_t key = 0; key < MODEL_KEYS; key++)
        r.items[key].value = tc_prng_chance(&m->rng, density, 4) ? key + 1 : 0;
    for (size_t i = 0; i < regions; i++) {
        r.name[0] = (char)('a' + i);
        m->regions[i] = r;
    }
}

void model_deinit(struct model *m) {
    tc_arena_deinit(&m->arena);
}

/* ---- requests */

static void visit(const struct model_item *item, struct tc_slice key,
                  const Tercet__Pb__GroupRequest *request, struct tc_arena *arena,
                  Tercet__Pb__GroupReply *reply, struct global_sum *sum) {
    const Tercet__Pb__GroupSum *sums = request->sum;
    const bool is_recent =
        item->has_version_row && item->time_ns > (sums ? sums->floor_ns : request->scan->after_ns);
    if (sums ? is_recent : item->value != 0) {
        Tercet__Pb__GlobalRow *row = proto_arena_new(arena, &tercet__pb__global_row__descriptor);
        row->key = proto_bytes(key);
        row->time_ns = is_recent ? item->time_ns : 0;
        reply->rows[reply->n_rows++] = row;
    }
    if (sums == NULL || is_recent || item->value == 0 ||
        regions_keys_find((struct regions_keys){sums->skip, sums->n_skip}, key) != SIZE_MAX)
        return;
    const struct btree_item_hash hash = btree_item_hash(key, bytes_of(item));
    global_sum_add(sum, (struct global_sum){hash.lo, hash.hi});
    reply->summed++;
}

/* Pages and groups end at random keys. */
static Tercet__Pb__GroupReply *read_page(struct model *m, const struct model_region *r,
                                         const Tercet__Pb__GroupRequest *request,
                                         struct tc_arena *arena) {
    Tercet__Pb__GroupReply *reply = proto_arena_new(arena, &tercet__pb__group_reply__descriptor);
    uint64_t left = tc_prng_between(&m->rng, 1, 40);
    struct global_sum sum = {0};
    struct tc_buf encoded = {0};
    reply->rows = tc_arena_calloc(arena, MODEL_KEYS, sizeof(Tercet__Pb__GlobalRow *));
    for (size_t i = 0; i < MODEL_KEYS; i++) {
        const struct tc_slice key = model_key(i);
        const bool is_wanted = key_in_range(key, TC_SLICE_EMPTY, proto_slice(request->end));
        if (tc_slice_cmp(key, proto_slice(request->key)) < 0)
            continue;
        if (left-- == 0) {
            *(is_wanted && i % 2 ? &reply->next : &reply->group_end) = proto_bytes(key);
            break;
        }
        if (is_wanted)
            visit(&r->items[i], key, request, arena, reply, &sum);
    }
    global_sum_encode(sum, &encoded);
    reply->sum = proto_bytes(tc_arena_dup(arena, tc_buf_slice(&encoded)));
    tc_buf_deinit(&encoded);
    return reply;
}

static void *garble(struct model *m, const ProtobufCMessage *message, struct tc_arena *arena) {
    const ProtobufCBinaryData packed = proto_bytes(proto_arena_pack(arena, message));
    packed.data[tc_prng_below(&m->rng, packed.len)] = (uint8_t)tc_prng_u64(&m->rng);
    return proto_arena_unpack(arena, message->descriptor, proto_slice(packed));
}

static tc_err call(void *user, const Tercet__Pb__RegionRequest *request, struct tc_arena *arena,
                   Tercet__Pb__RegionReply **ret_reply) {
    struct model *m = user;
    struct model_region *r = &m->regions[request->region[0] ? request->region[0] - 'a' : 0];
    Tercet__Pb__RegionReply *reply = proto_arena_new(arena, &tercet__pb__region_reply__descriptor);
    const Tercet__Pb__GroupRequest *g = request->group;
    *ret_reply = reply;
    m->now_ms += 100;
    model_run(m, 3);
    if (r->calls_left == 0)
        return TC_EUNAVAILABLE;
    r->calls_left--;
    if (request->hold) {
        if (global_hold_apply(&r->progress, request->hold, m->now_ms, tc_prng_u64(&m->rng),
                              &m->arena))
            reply->held = &r->progress;
        else
            reply->fault = TERCET__PB__REGION_FAULT__REGION_IN_USE;
        return TC_OK;
    }
    if (g->sum && !global_group_may_compare(&r->group, g->epoch, g->sum->floor_ns))
        return TC_ECONDITION;
    reply->group = read_page(m, r, g, arena);
    if (m->garbles && tc_prng_chance(&m->rng, 1, 3))
        reply->group = garble(m, &reply->group->base, arena);
    return TC_OK;
}

static bool pause_ms(void *user, uint32_t ms) {
    struct model *m = user;
    m->now_ms += ms;
    model_run(m, ms / 20);
    return true;
}

static uint64_t mono_ms(void *user) {
    return ((struct model *)user)->now_ms;
}

struct regions_session model_session(struct model *m) {
    struct regions_session s = {.env = {call, pause_ms, mono_ms, m},
                                .member_count = m->count,
                                .holder = tc_prng_u64(&m->rng)};
    for (size_t i = 0; i < m->count; i++)
        s.members[i].region = m->regions[i].name;
    return s;
}

/* ---- the reference */

static void must(tc_err err) {
    TC_ASSERT(err == TC_OK);
}

struct reference *model_reference(const struct model *m, struct tc_fs *fs,
                                  struct regions_range range) {
    const struct model_item *items = m->regions[0].items;
    const struct reference_opts opts = {.start = range.start, .end = range.end};
    struct reference *r = NULL;
    struct tc_buf key = {0}, value = {0};
    must(reference_new(fs, "reference", &opts, &r));
    reference_keep_hashes(r, true);
    for (size_t i = 0; i < MODEL_KEYS; i++) {
        if (!items[i].has_version_row)
            continue;
        global_version_key(model_key(i), &key);
        global_version_encode((struct global_version){items[i].time_ns, 1}, &value);
        must(reference_snapshot_item(r, tc_buf_slice(&key), tc_buf_slice(&value)));
        tc_buf_clear(&key);
        tc_buf_clear(&value);
    }
    global_group_encode(&m->regions[0].group, &value);
    must(reference_snapshot_item(r, global_group_key(), tc_buf_slice(&value)));
    for (size_t i = 0; i < MODEL_KEYS; i++)
        if (items[i].value != 0)
            must(reference_snapshot_item(r, model_key(i), bytes_of(&items[i])));
    tc_buf_deinit(&key);
    tc_buf_deinit(&value);
    return r;
}
