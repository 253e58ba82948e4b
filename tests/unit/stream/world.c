/* The table and its groups. */
#include "world.h"

#include "base/crc32c.h"
#include "base/minmax.h"
#include "core/entry/change.h"
#include "core/key/key.h"
#include "proto/bytes.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

struct world world;
char table_name[] = "table";

void world_require(bool condition, const char *violation) {
    if (!condition && world.violation == NULL)
        world.violation = violation;
}

static struct tc_slice keep(struct tc_buf *b) {
    const struct tc_slice copy = tc_arena_dup(&world.arena, tc_buf_slice(b));
    tc_buf_deinit(b);
    *b = (struct tc_buf){0};
    return copy;
}

static void put_message(const char *kind, const char *name, const ProtobufCMessage *message) {
    struct tc_buf packed = {0};
    proto_append(&packed, message);
    record_put(kind, tc_slice_str(name), keep(&packed));
}

/* ---- the table record */

Tercet__Pb__CaptureState table_state(void) {
    const struct record *r = record_find(SYSTEM_KIND_TABLE, tc_slice_str(table_name));
    Tercet__Pb__TableDescriptor *d =
        tercet__pb__table_descriptor__unpack(NULL, r->data.len, r->data.data);
    const Tercet__Pb__CaptureState state = d->captures[0]->state;
    tercet__pb__table_descriptor__free_unpacked(d, NULL);
    return state;
}

static bool is_wanted(void) {
    return table_state() <= TERCET__PB__CAPTURE_STATE__CAPTURE_ENABLED;
}

void table_update(Tercet__Pb__CaptureState state, bool rewound) {
    Tercet__Pb__TableDescriptor d = TERCET__PB__TABLE_DESCRIPTOR__INIT;
    Tercet__Pb__KeyAttribute key = TERCET__PB__KEY_ATTRIBUTE__INIT, *keys = &key;
    Tercet__Pb__Capture capture = TERCET__PB__CAPTURE__INIT, *captures = &capture;
    uint64_t ids[GROUPS_MAX];
    key.name = proto_bytes(TC_SLICE_LIT("k"));
    key.type = (char[]){"S"};
    capture.id = CAPTURE_ID;
    capture.view = TERCET__PB__CAPTURE_VIEW__VIEW_NEW_AND_OLD_IMAGES;
    capture.state = state;
    capture.rewound = rewound;
    d.name = table_name;
    d.table_id = 7;
    d.keys = &keys;
    d.captures = &captures;
    d.n_keys = d.n_captures = 1;
    d.group_ids = ids;
    for (size_t i = 0; i < world.group_count; i++)
        if (!world.groups[i].sealed)
            ids[d.n_group_ids++] = world.groups[i].id;
    put_message(SYSTEM_KIND_TABLE, table_name, &d.base);
}

/* ---- logs */

struct log_entry *group_entry(const struct group *g, uint64_t index) {
    TC_ASSERT(index >= g->base.index && index <= g->last);
    return &g->log[index - g->base.index];
}

static struct log_entry *append(struct group *g, uint16_t type, struct tc_slice body) {
    struct archive_entry e = {.index = g->last + 1,
                              .ballot =
                                  paxos_ballot(g->generation << PAXOS_GENERATION_ROUND_BITS | 1, 3),
                              .type = type,
                              .body = body,
                              .body_crc = tc_crc32c(0, body.data, body.len)};
    const struct paxos_entry header = archive_entry_header(&e);
    e.chain = paxos_chain(g->id, group_entry(g, g->last)->e.chain, &header);
    const uint64_t count = ++g->last - g->base.index;
    if ((count & (count - 1)) == 0)
        g->log = realloc(g->log, 2 * count * sizeof *g->log);
    g->log[count] = (struct log_entry){.e = e, .row = g->row};
    g->sealed = paxos_entry_seals(type);
    return &g->log[count];
}

static struct tc_slice bound(size_t key) {
    return key == 0 || key == KEYS ? TC_SLICE_EMPTY : world.keys[key].stored;
}

Tercet__Pb__Partition *group_partition(const struct group *g) {
    static Tercet__Pb__Partition p;
    static Tercet__Pb__Member members[3], *list[3];
    tercet__pb__partition__init(&p);
    for (uint32_t i = 0; i < 3; i++) {
        tercet__pb__member__init(list[i] = &members[i]);
        members[i].replica_id = (i + 1) * WORLD_REPLICA_ID_STEP;
    }
    p.group_id = g->id;
    p.start = proto_bytes(bound(g->low));
    p.end = proto_bytes(bound(g->high));
    p.members = list;
    p.n_members = 3;
    p.leader_replica_id = members[2].replica_id;
    return &p;
}

static void add_group(size_t low, size_t high, struct paxos_mark base, struct capture_row row) {
    struct group *g = &world.groups[world.group_count++];
    char name[24];
    *g = (struct group){.id = world.group_count, .low = low, .high = high, .row = row};
    g->base = base;
    g->last = g->archived = g->trimmed = base.index;
    g->log = calloc(1, sizeof *g->log);
    g->log[0] = (struct log_entry){.e.chain = g->base.chain, .row = row};
    append(g, PAXOS_LEAD, TC_SLICE_EMPTY);
    snprintf(name, sizeof name, "%020" PRIu64, g->id);
    put_message(SYSTEM_KIND_PARTITION, name, &group_partition(g)->base);
}

static struct tc_slice item_of(uint64_t version) {
    struct tc_buf value = {0}, item = {0};
    struct item_builder builder = {0};
    item_put_binary(&value, tc_slice(&version, sizeof version));
    item_builder_add(&builder, TC_SLICE_LIT("v"), keep(&value));
    TC_ASSERT(item_builder_finish(&builder, &item) == TC_OK);
    item_builder_deinit(&builder);
    return keep(&item);
}

void group_write(struct group *g) {
    struct entry_write w = {.hlc_ns = world.now_ms * 1000000, .period = g->row.index};
    struct entry_mutation mutations[3];
    struct tc_buf changes = {0}, body = {0};
    const uint64_t first = world.version_count + 1, count = tc_prng_between(&world.random, 1, 3);
    const bool owed = table_state() == TERCET__PB__CAPTURE_STATE__CAPTURE_ENABLED;
    TC_ASSERT(first + count < VERSIONS_MAX);
    for (uint32_t i = 0; i < count; i++) {
        const size_t key = tc_prng_between(&world.random, g->low, g->high - 1);
        const struct entry_change change = {.number = i,
                                            .kind = ENTRY_MODIFY,
                                            .cause = ENTRY_BY_CLIENT,
                                            .old_image = world.omits_old_images ? TC_SLICE_EMPTY
                                                                                : item_of(0)};
        world.versions[++world.version_count] =
            (struct version){.key = key, .owed = owed, .trimmed = world.omits_old_images};
        mutations[i] =
            (struct entry_mutation){ENTRY_PUT, world.keys[key].stored, item_of(first + i)};
        if (w.period != 0)
            entry_change_encode(&change, &changes);
    }
    w.changes = keep(&changes);
    entry_write_encode(&w, mutations, count, &body);
    struct log_entry *e = append(g, PAXOS_WRITE, keep(&body));
    e->first_version = first;
    e->versions = count;
}

void group_rotate(struct group *g) {
    const struct entry_write w = {.hlc_ns = world.now_ms * 1000000, .period = g->row.index};
    struct tc_buf b = {0};
    g->row = (struct capture_row){0};
    if (is_wanted()) {
        g->row = (struct capture_row){g->id, g->last + 1, w.hlc_ns, {{.id = CAPTURE_ID}}, 1};
        capture_row_encode(&g->row, &b);
    }
    const struct entry_mutation m = {g->row.count ? ENTRY_PUT : ENTRY_DELETE, capture_row_key(),
                                     keep(&b)};
    entry_write_encode(&w, &m, 1, &b);
    append(g, PAXOS_WRITE, keep(&b));
}

void group_recover(struct group *g) {
    for (; g->last > g->archived; g->last--) {
        const struct log_entry *e = group_entry(g, g->last);
        world.dropped[g->last] = true;
        for (uint64_t i = 0; i < e->versions; i++)
            world.versions[e->first_version + i].lost = true;
    }
    g->row = group_entry(g, g->last)->row;
    g->generation++;
    g->isolated_at = 0;
    append(g, PAXOS_LEAD, TC_SLICE_EMPTY);
}

void group_make_gap(struct group *g) {
    TC_ASSERT(g->cut_last == 0 && g->archived < g->last && !g->sealed);
    g->cut_first = g->starts_late ? g->base.index + 1 : g->archived + 1;
    g->cut_last = g->archived = g->trimmed = g->last;
    g->isolated_at = 0;
    for (uint64_t index = g->cut_first; index <= g->cut_last; index++) {
        const struct log_entry *e = group_entry(g, index);
        for (uint64_t i = 0; i < e->versions; i++)
            world.versions[e->first_version + i].trimmed = true;
    }
    append(g, PAXOS_LEAD, TC_SLICE_EMPTY);
}

static struct paxos_mark mark_of(const struct log_entry *e) {
    return (struct paxos_mark){e->e.index, e->e.ballot, e->e.chain};
}

void group_split(struct group *g) {
    struct tc_buf body = {0};
    const size_t at = tc_prng_between(&world.random, g->low + 1, g->high - 1);
    const struct entry_split s = {.hlc_ns = world.now_ms * 1000000,
                                  .key = bound(at),
                                  .group_ids = {world.group_count + 1, world.group_count + 2}};
    entry_split_encode(&s, &body);
    const struct paxos_mark end = mark_of(append(g, PAXOS_SPLIT, keep(&body)));
    add_group(g->low, at, paxos_child_base(&end, s.group_ids[0]), g->row);
    add_group(at, g->high, paxos_child_base(&end, s.group_ids[1]), g->row);
}

static struct group *group_of_key(size_t key) {
    struct group *g = world.groups;
    while (g->sealed || key < g->low || key >= g->high)
        g++;
    return g;
}

static struct tc_slice encode_row(const struct capture_row *row) {
    struct tc_buf b = {0};
    if (row->count > 0)
        capture_row_encode(row, &b);
    return keep(&b);
}

static void merge(struct group *left, struct group *right) {
    const uint64_t now_ns = world.now_ms * 1000000;
    struct tc_buf b = {0};
    struct capture_row row;
    capture_row_merge(encode_row(&left->row), encode_row(&right->row), &b);
    TC_ASSERT(capture_row_decode(keep(&b), &row) == TC_OK);
    const uint64_t id = world.group_count + 1;
    entry_seal_encode(&(struct entry_seal){now_ns, left->id, id}, &b);
    const struct paxos_mark seal = mark_of(append(right, PAXOS_SEAL, keep(&b)));
    entry_merge_encode(&(struct entry_merge){now_ns, id, 2, right->id, right->last, seal.chain,
                                             bound(right->high)},
                       &b);
    const struct paxos_mark end = mark_of(append(left, PAXOS_MERGE, keep(&b)));
    add_group(left->low, right->high, paxos_merged_base(&end, &seal, id), row);
}

/* ---- time passing */

static void reshape(struct group *g) {
    if (chance(2) && g->high < KEYS)
        merge(g, group_of_key(g->high));
    else if (g->high - g->low > 1)
        group_split(g);
    table_update(table_state(), /* rewound= */ false);
}

void world_step(void) {
    struct group *g = group_of_key(tc_prng_below(&world.random, KEYS));
    struct group *any = &world.groups[tc_prng_below(&world.random, world.group_count)];
    world.now_ms += 15;
    if (is_wanted() != (g->row.count > 0) || (is_wanted() && chance(60)))
        group_rotate(g);
    else if (chance(50) && world.group_count + 2 <= GROUPS_MAX)
        reshape(g);
    else if (chance(150))
        group_recover(g);
    else if (chance(60))
        g->isolated_at = g->last;
    else if (world.has_gaps && g->cut_last == 0 && g->archived < g->last && chance(30))
        group_make_gap(g);
    else
        group_write(g);
    if (world.archive_down)
        return;
    if (chance(2))
        any->archived = any->last;
    if (chance(10)) {
        any->trimmed = any->archived;
        any->deleted = any->sealed && any->archived == any->last;
    }
}

void world_catch_up(void) {
    for (struct group *g = world.groups; g < world.groups + world.group_count; g++) {
        if (!g->sealed && is_wanted() != (g->row.count > 0))
            group_rotate(g);
        if (!world.archive_down)
            g->archived = g->last;
    }
}

static int compare_keys(const void *a, const void *b) {
    return tc_slice_cmp(((const struct key *)a)->stored, ((const struct key *)b)->stored);
}

void world_init(uint64_t seed, size_t group_count) {
    memset(&world, 0, sizeof world);
    world.random = tc_prng(seed);
    world.now_ms = CAPTURE_ID;
    for (unsigned i = 0; i < KEYS; i++) {
        struct tc_buf value = {0}, stored = {0};
        snprintf(world.keys[i].name, sizeof world.keys[i].name, "k%u", i);
        item_put_string(&value, tc_slice_str(world.keys[i].name));
        key_append_hash(&stored, item_value_at(keep(&value)));
        world.keys[i].stored = keep(&stored);
    }
    qsort(world.keys, KEYS, sizeof world.keys[0], compare_keys);
    for (size_t i = 0; i < group_count; i++)
        add_group(KEYS * i / group_count, KEYS * (i + 1) / group_count,
                  (struct paxos_mark){.chain = i + 1}, (struct capture_row){0});
    table_update(TERCET__PB__CAPTURE_STATE__CAPTURE_ENABLING, /* rewound= */ false);
    for (size_t i = 0; i < DAEMONS; i++)
        daemon_restart(&world.daemons[i]);
}

void world_deinit(void) {
    for (size_t i = 0; i < DAEMONS; i++)
        stream_service_free(world.daemons[i].service);
    for (size_t i = 0; i < world.group_count; i++)
        free(world.groups[i].log);
    for (size_t i = 0; i < world.record_count; i++)
        tc_buf_deinit(&world.records[i].data);
    tc_arena_deinit(&world.arena);
}
