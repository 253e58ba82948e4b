#include "fake_archive.h"

#include "base/crc32c.h"

#include <stdlib.h>

static struct fake_archive_log *find_log(struct fake_archive *s, uint64_t group_id) {
    for (size_t i = 0; i < s->count; i++)
        if (s->logs[i].group_id == group_id)
            return &s->logs[i];
    return NULL;
}

static void pack_message(struct tc_buf *out, const ProtobufCMessage *m) {
    size_t len = protobuf_c_message_get_packed_size(m);
    protobuf_c_message_pack(m, tc_buf_extend(out, len));
}

/* ---- the nodes; the first one leads every group */

static void node_info(const struct fake_archive *s, bool leads, struct tc_buf *out) {
    static char names[FAKE_ARCHIVE_NODES][8] = {"a", "b"};
    Tercet__Pb__Member members[FAKE_ARCHIVE_NODES], *list[FAKE_ARCHIVE_NODES];
    Tercet__Pb__Partition partitions[FAKE_ARCHIVE_LOGS_MAX];
    Tercet__Pb__ReplicaInfo replicas[FAKE_ARCHIVE_LOGS_MAX], *held[FAKE_ARCHIVE_LOGS_MAX];
    Tercet__Pb__NodeInfoReply reply = TERCET__PB__NODE_INFO_REPLY__INIT;
    for (uint32_t i = 0; i < FAKE_ARCHIVE_NODES; i++) {
        tercet__pb__member__init(&members[i]);
        members[i].replica_id = i + 1;
        members[i].node = names[i];
        list[i] = &members[i];
    }
    reply.node = names[!leads];
    reply.replicas = held;
    for (size_t i = 0; i < s->count; i++) {
        if (!s->logs[i].held)
            continue;
        tercet__pb__partition__init(&partitions[i]);
        tercet__pb__replica_info__init(&replicas[i]);
        partitions[i].group_id = s->logs[i].group_id;
        partitions[i].table_id = s->logs[i].table_id;
        partitions[i].members = list;
        partitions[i].n_members = FAKE_ARCHIVE_NODES;
        replicas[i].partition = &partitions[i];
        replicas[i].role = leads ? TERCET__PB__REPLICA_ROLE__REPLICA_LEADER
                                 : TERCET__PB__REPLICA_ROLE__REPLICA_FOLLOWER;
        held[reply.n_replicas++] = &replicas[i];
    }
    pack_message(out, &reply.base);
}

static tc_err serve_marker(struct fake_archive *s, bool leads, struct tc_slice request,
                           struct tc_buf *out) {
    Tercet__Pb__ScrubMarkRequest *r =
        tercet__pb__scrub_mark_request__unpack(NULL, request.len, request.data);
    struct fake_archive_log *l = find_log(s, r->group_id);
    tercet__pb__scrub_mark_request__free_unpacked(r, NULL);
    if (l == NULL || !l->held || s->wiped)
        return TC_ENOTFOUND;
    if (!leads)
        return TC_ENOTLEADER;
    fake_archive_mark(s, l);
    if (!s->lags)
        fake_archive_archive(s, l);
    s->marks++;
    Tercet__Pb__ScrubMarkReply reply = TERCET__PB__SCRUB_MARK_REPLY__INIT;
    reply.index = l->at.index;
    pack_message(out, &reply.base);
    return TC_OK;
}

static tc_err serve_call(void *user, const char *addr, const char *method, struct tc_slice request,
                         uint32_t deadline_ms, struct tc_buf *ret_reply) {
    struct fake_archive *s = user;
    bool leads = addr[0] == 'a';
    assert_true(deadline_ms > 0);
    if (s->unreachable && !leads)
        return TC_EUNAVAILABLE;
    if (strcmp(method, "/tercet.Storage/ScrubMark") == 0)
        return serve_marker(s, leads, request, ret_reply);
    assert_string_equal(method, "/tercet.Storage/NodeInfo");
    node_info(s, leads, ret_reply);
    return TC_OK;
}

static bool pause_ms(void *user, uint32_t ms) {
    struct fake_archive *s = user;
    s->now_ms += ms;
    for (struct fake_archive_log *l = s->logs; l < s->logs + s->count; l++)
        l->held = l->held && (l->deleted_ms == 0 || s->now_ms < l->deleted_ms);
    return true;
}

/* The scrubber's own clock is years behind, to prove that nothing depends on it. */
static uint64_t wall_ms(void *user) {
    (void)user;
    return 1;
}

/* ---- logs */

static struct fake_archive_log *log_new(struct fake_archive *s, uint64_t group_id,
                                        uint64_t table_id) {
    assert_true(s->count < FAKE_ARCHIVE_LOGS_MAX);
    struct fake_archive_log *l = &s->logs[s->count++];
    *l = (struct fake_archive_log){.group_id = group_id, .table_id = table_id, .held = true};
    l->manifest = (struct archive_manifest){.group_id = group_id, .table_id = table_id};
    return l;
}

/* Every log begins with the election of a leader. */
struct fake_archive_log *fake_archive_log_new(struct fake_archive *s, uint64_t group_id,
                                              uint64_t table_id) {
    struct fake_archive_log *l = log_new(s, group_id, table_id);
    fake_archive_append(s, l, PAXOS_LEAD, TC_SLICE_EMPTY);
    return l;
}

void fake_archive_append(struct fake_archive *s, struct fake_archive_log *l, uint16_t type,
                         struct tc_slice body) {
    struct paxos_entry e = {.index = l->at.index + 1,
                            .ballot = paxos_ballot(l->generation << PAXOS_GENERATION_ROUND_BITS, 5),
                            .type = type,
                            .body_len = (uint32_t)body.len,
                            .body_crc = tc_crc32c(0, body.data, body.len)};
    e.chain = paxos_chain(l->group_id, l->at.chain, &e);
    const struct archive_entry entry = {.index = e.index,
                                        .ballot = e.ballot,
                                        .chain = e.chain,
                                        .body_crc = e.body_crc,
                                        .type = type,
                                        .body = body};
    archive_entry_encode(&entry, &l->entries);
    l->at = (struct paxos_mark){.index = e.index, .ballot = e.ballot, .chain = e.chain};
    if (type == PAXOS_WRITE) {
        l->first_ms = l->first_ms ? l->first_ms : s->now_ms;
        l->last_ms = s->now_ms;
    }
    s->now_ms++;
}

void fake_archive_put(struct fake_archive *s, struct fake_archive_log *l, struct tc_slice key,
                      struct tc_slice item) {
    struct tc_buf body = {0};
    const struct entry_write w = {.hlc_ns = s->now_ms * 1000000};
    const struct entry_mutation m = {
        .op = item.len ? ENTRY_PUT : ENTRY_DELETE, .key = key, .item = item};
    entry_write_encode(&w, &m, 1, &body);
    fake_archive_append(s, l, PAXOS_WRITE, tc_buf_slice(&body));
    tc_buf_deinit(&body);
}

void fake_archive_mark(struct fake_archive *s, struct fake_archive_log *l) {
    struct tc_buf body = {0};
    entry_scrub_encode(s->now_ms * 1000000, &body);
    fake_archive_append(s, l, PAXOS_SCRUB, tc_buf_slice(&body));
    tc_buf_deinit(&body);
}

static void put_segment(struct fake_archive *s, struct fake_archive_log *l,
                        const struct archive_segment *segment) {
    struct tc_buf object = {0};
    char key[ARCHIVE_OBJECT_KEY_BYTES];
    assert_int_equal(archive_segment_encode(segment, /* compress= */ false, &object), TC_OK);
    archive_segment_key(l->group_id, segment->first, segment->last, segment->chain_after, key);
    assert_int_equal(objstore_put(s->store, key, tc_buf_slice(&object)), TC_OK);
    const struct archive_segment_ref ref = {.first = segment->first,
                                            .last = segment->last,
                                            .chain_before = segment->chain_before,
                                            .chain_after = segment->chain_after,
                                            .first_ms = segment->first_ms,
                                            .last_ms = segment->last_ms,
                                            .bytes = object.len,
                                            .crc = tc_crc32c(0, object.data, object.len)};
    assert_int_equal(archive_manifest_add_segment(&l->manifest, &ref), TC_OK);
    assert_int_equal(archive_manifest_store(s->store, &l->manifest), TC_OK);
    tc_buf_deinit(&object);
}

static void put_bundle(struct fake_archive *s, const struct archive_segment *piece) {
    struct tc_buf pieces = {0}, object = {0};
    char key[ARCHIVE_OBJECT_KEY_BYTES];
    archive_piece_encode(piece, &pieces);
    const struct archive_bundle b = {
        .number = ++s->bundles, .floor = 1, .piece_count = 1, .pieces = tc_buf_slice(&pieces)};
    assert_int_equal(archive_bundle_encode(&b, /* compress= */ false, &object), TC_OK);
    archive_bundle_key(b.number, key);
    assert_int_equal(objstore_put(s->store, key, tc_buf_slice(&object)), TC_OK);
    tc_buf_deinit(&pieces);
    tc_buf_deinit(&object);
}

void fake_archive_swap_bundle(struct fake_archive *s, struct tc_buf *other) {
    struct tc_buf object = {0};
    char key[ARCHIVE_OBJECT_KEY_BYTES];
    archive_bundle_key(s->bundles, key);
    assert_int_equal(objstore_get(s->store, key, &object), TC_OK);
    assert_int_equal(objstore_remove(s->store, key), TC_OK);
    assert_int_equal(objstore_put(s->store, key, tc_buf_slice(other)), TC_OK);
    tc_buf_deinit(other);
    *other = object;
    archive_tails_clear(s->env.tails);
}

void fake_archive_archive(struct fake_archive *s, struct fake_archive_log *l) {
    const struct archive_segment segment = {.group_id = l->group_id,
                                            .table_id = l->table_id,
                                            .first = l->stored.index + 1,
                                            .last = l->at.index,
                                            .chain_before = l->stored.chain,
                                            .chain_after = l->at.chain,
                                            .first_ms = l->first_ms,
                                            .last_ms = l->last_ms,
                                            .entries = tc_buf_slice(&l->entries)};
    if (l->stored.index == l->at.index)
        return;
    if (s->bundled && l->manifest.version != 0)
        put_bundle(s, &segment);
    else
        put_segment(s, l, &segment);
    l->stored = l->at;
    l->first_ms = l->last_ms = 0;
    tc_buf_clear(&l->entries);
}

void fake_archive_split(struct fake_archive *s, struct fake_archive_log *l, struct tc_slice key,
                        struct fake_archive_log *ret_children[2]) {
    struct tc_buf body = {0};
    const struct entry_split split = {.hlc_ns = s->now_ms * 1000000,
                                      .group_ids = {l->group_id * 10, l->group_id * 10 + 1},
                                      .key = key};
    entry_split_encode(&split, &body);
    fake_archive_append(s, l, PAXOS_SPLIT, tc_buf_slice(&body));
    tc_buf_deinit(&body);
    l->held = false;
    for (int i = 0; i < 2; i++) {
        struct fake_archive_log *child = log_new(s, split.group_ids[i], l->table_id);
        child->at = child->stored = paxos_child_base(&l->at, child->group_id);
        child->manifest.parent_group_id = l->group_id;
        child->manifest.base_index = child->at.index;
        child->manifest.base_chain = child->at.chain;
        fake_archive_append(s, child, PAXOS_LEAD, TC_SLICE_EMPTY);
        ret_children[i] = child;
    }
}

static uint64_t merged_id(const struct fake_archive_log *left) {
    return left->group_id * 10 + 2;
}

void fake_archive_seal(struct fake_archive *s, struct fake_archive_log *left,
                       struct fake_archive_log *right) {
    struct tc_buf body = {0};
    const struct entry_seal seal = {.hlc_ns = s->now_ms * 1000000,
                                    .left_group_id = left->group_id,
                                    .merged_group_id = merged_id(left)};
    entry_seal_encode(&seal, &body);
    fake_archive_append(s, right, PAXOS_SEAL, tc_buf_slice(&body));
    tc_buf_deinit(&body);
    fake_archive_archive(s, right);
}

struct fake_archive_log *fake_archive_merge(struct fake_archive *s, struct fake_archive_log *left,
                                            struct fake_archive_log *right) {
    struct tc_buf body = {0};
    const struct entry_merge merge = {.hlc_ns = s->now_ms * 1000000,
                                      .merged_group_id = merged_id(left),
                                      .epoch = 9,
                                      .right_group_id = right->group_id,
                                      .right_index = right->at.index,
                                      .right_chain = right->at.chain};
    entry_merge_encode(&merge, &body);
    fake_archive_append(s, left, PAXOS_MERGE, tc_buf_slice(&body));
    tc_buf_deinit(&body);
    fake_archive_archive(s, left);
    left->held = right->held = false;
    struct fake_archive_log *merged = log_new(s, merged_id(left), left->table_id);
    merged->at = merged->stored = paxos_merged_base(&left->at, &right->at, merged->group_id);
    merged->manifest.parent_group_id = left->group_id;
    merged->manifest.parent_index = left->at.index;
    merged->manifest.right_group_id = right->group_id;
    merged->manifest.right_index = right->at.index;
    merged->manifest.base_index = merged->at.index;
    merged->manifest.base_chain = merged->at.chain;
    fake_archive_append(s, merged, PAXOS_LEAD, TC_SLICE_EMPTY);
    return merged;
}

/* ---- setup */

void fake_archive_init(struct fake_archive *s) {
    static const char *const addrs[FAKE_ARCHIVE_NODES] = {"a:1", "b:1"};
    *s = (struct fake_archive){.fs = sim_fs_new(1), .now_ms = 1000};
    assert_int_equal(tc_fs_mkdir(sim_fs_fs(s->fs), "d"), TC_OK);
    assert_int_equal(tc_fs_mkdir(sim_fs_fs(s->fs), "s"), TC_OK);
    assert_int_equal(objstore_dir_new(sim_fs_fs(s->fs), "s", &s->store), TC_OK);
    s->env = (struct scrub_env){.ask = serve_call,
                                .pause = pause_ms,
                                .wall_ms = wall_ms,
                                .user = s,
                                .fs = sim_fs_fs(s->fs),
                                .dir = "d",
                                .store = s->store,
                                .tails = archive_tails_new(s->store),
                                .archive_wait_ms = 500};
    scrub_nodes_query(&s->env, addrs, FAKE_ARCHIVE_NODES, &s->nodes);
}

void fake_archive_deinit(struct fake_archive *s) {
    for (size_t i = 0; i < s->count; i++) {
        archive_manifest_deinit(&s->logs[i].manifest);
        tc_buf_deinit(&s->logs[i].entries);
    }
    scrub_nodes_deinit(&s->nodes);
    archive_tails_free(s->env.tails);
    objstore_free(s->store);
    sim_fs_free(s->fs);
}
