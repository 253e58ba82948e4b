/* Messages of many groups to the same node are packed into one message. A node that does not
 * support packing receives them individually. */
#include "cluster.h"

#include "base/crc32c.h"
#include "engine/store/runtime/link.h"
#include "engine/store/runtime/pack.h"
#include "engine/store/runtime/runtime.h"

enum {
    GROUPS = 5,
    FIRST_GID = 100,
};

static const uint8_t other[STORE_UUID_BYTES] = {1, 2, 3};

static void start_cluster(struct cluster *c) {
    struct store_options o = store_options_default();
    o.archive_required = false;
    o.segment_bytes = 4u << 20;
    o.wal_max_bytes = 64u << 20;
    cluster_init(c, 5, &o);
}

static void receive_heartbeat(struct store *s, uint32_t understands) {
    Tercet__Pb__NodeBeat beat = TERCET__PB__NODE_BEAT__INIT;
    beat.from_store = proto_bytes(tc_slice(other, sizeof other));
    beat.understands = understands;
    store__link_heard(s, &beat);
}

static void send_message(struct store *s, uint64_t group_id, uint64_t after_lsn) {
    struct paxos_msg m = {
        .type = PAXOS_ACCEPTED, .from = 1, .to = 2, .ballot = 9, .commit = group_id};
    struct store_link *l = store__link_find(s, other);
    assert_non_null(l);
    store__link_send(s, l, "node:9", after_lsn, group_id, &m);
}

/* Return the number of group messages packed into the next message to the other store. */
static size_t next_packed_count(struct store *s) {
    size_t count = 0;
    for (struct store_effect *e; count == 0 && (e = store_effect_next(s)) != NULL;) {
        if (e->type == STORE_SEND && strcmp(e->addr, "node:9") == 0) {
            Tercet__Pb__PaxosMessage *m =
                tercet__pb__paxos_message__unpack(NULL, e->payload.len, e->payload.data);
            assert_non_null(m);
            count = m->n_packed;
            tercet__pb__paxos_message__free_unpacked(m, NULL);
        }
        store_effect_free(e);
    }
    return count;
}

static void messages_of_one_round_are_packed(void **state) {
    (void)state;
    static struct cluster c;
    start_cluster(&c);
    struct store *s = c.nodes[0].store;
    receive_heartbeat(s, STORE_UNDERSTANDS_PACKED);
    for (uint64_t i = 0; i < GROUPS; i++)
        send_message(s, FIRST_GID + i, 0);
    assert_int_equal(next_packed_count(s), GROUPS);
    send_message(s, FIRST_GID, 0); /* after the first message was sent */
    assert_int_equal(next_packed_count(s), 1);
    assert_int_equal(next_packed_count(s), 0);
    cluster_deinit(&c);
}

/* Messages that wait for the same WAL write are sent together, and only when that write is
 * durable. */
static void messages_wait_for_the_log(void **state) {
    (void)state;
    static struct cluster c;
    start_cluster(&c);
    struct store *s = c.nodes[0].store;
    receive_heartbeat(s, STORE_UNDERSTANDS_PACKED);
    uint64_t durable = s->runtime.durable_lsn;
    s->runtime.taken_lsn = durable + 2;
    send_message(s, FIRST_GID, durable + 1);
    send_message(s, FIRST_GID + 1, durable + 2);
    send_message(s, FIRST_GID + 2, durable + 3); /* belongs to the next WAL write */
    assert_int_equal(next_packed_count(s), 0);
    s->runtime.durable_lsn = durable + 1;
    store__effects_release(s);
    assert_int_equal(next_packed_count(s), 0);
    s->runtime.durable_lsn = durable + 2;
    store__effects_release(s);
    send_message(s, FIRST_GID + 3, 0); /* joins the released message */
    assert_int_equal(next_packed_count(s), 3);
    s->runtime.durable_lsn = durable + 3;
    store__effects_release(s);
    assert_int_equal(next_packed_count(s), 1);
    s->runtime.durable_lsn = durable;
    cluster_deinit(&c);
}

static void older_nodes_get_single_messages(void **state) {
    (void)state;
    static struct cluster c;
    start_cluster(&c);
    struct store *s = c.nodes[0].store;
    assert_null(store__link_find(s, other));
    receive_heartbeat(s, STORE_UNDERSTANDS_PACKED);
    send_message(s, FIRST_GID, 0);
    receive_heartbeat(s, 0); /* the peer was downgraded; messages in flight may be lost */
    assert_null(store__link_find(s, other));
    assert_int_equal(next_packed_count(s), 1);
    cluster_deinit(&c);
}

/* All nodes of a cluster negotiate packing, and the groups work over the packed links. */
static void groups_share_messages(void **state) {
    (void)state;
    static struct cluster c;
    start_cluster(&c);
    cluster_create_group(&c);
    for (uint64_t i = 0; i < GROUPS; i++)
        cluster_create_group_as(&c, FIRST_GID + i);
    cluster_run(&c, 3000);
    for (int i = 0; i < NODES; i++)
        for (int k = 0; k < NODES; k++)
            if (i != k)
                assert_non_null(store__link_find(c.nodes[i].store, c.nodes[k].uuid));
    cluster_put(&c, 1, "x");
    assert_string_equal(cluster_get(&c, 1), "x");
    cluster_assert_equal(&c);
    cluster_deinit(&c);
}

static void a_corrupted_packed_message_is_rejected(void **state) {
    (void)state;
    static struct store_wire_in in;
    struct tc_blob *body = tc_blob_dup(tc_slice_str("body"));
    struct paxos_entry e = {.index = 4, .type = PAXOS_WRITE, .body = body, .body_len = body->len};
    e.body_crc = tc_crc32c(0, body->data, body->len);
    struct paxos_msg m = {
        .type = PAXOS_ACCEPT, .from = 1, .to = 2, .entries = &e, .entry_count = 1};
    struct tc_buf out = {0};
    struct store_packed p;
    store__pack_append(&out, 5, FIRST_GID, &m);
    size_t len = sizeof(struct store_pack_head) + sizeof(struct store_pack_entry) + body->len;
    uint8_t *bytes = out.data + out.len - len;
    /* The checksum seed belongs to another pair of stores. */
    assert_int_equal(store__pack_open(tc_slice(bytes, len), 6, &p), TC_ECORRUPT);
    for (size_t i = 0; i < len; i++) {
        bytes[i] ^= 1;
        tc_err err = store__pack_open(tc_slice(bytes, len), 5, &p);
        if (err == TC_OK)
            err = store__pack_take(&p, &in);
        assert_int_equal(err, TC_ECORRUPT);
        bytes[i] ^= 1;
    }
    for (size_t cut = 0; cut < len; cut++)
        if (store__pack_open(tc_slice(bytes, cut), 5, &p) == TC_OK)
            assert_int_equal(store__pack_take(&p, &in), TC_ECORRUPT);
    assert_int_equal(store__pack_open(tc_slice(bytes, len), 5, &p), TC_OK);
    assert_int_equal(store__pack_take(&p, &in), TC_OK);
    assert_memory_equal(in.entries[0].body->data, "body", 4);
    store__wire_in_deinit(&in);
    tc_buf_deinit(&out);
    tc_blob_unref(body);
}

int link_tests(void);
int link_tests(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(messages_of_one_round_are_packed),
        cmocka_unit_test(messages_wait_for_the_log),
        cmocka_unit_test(older_nodes_get_single_messages),
        cmocka_unit_test(groups_share_messages),
        cmocka_unit_test(a_corrupted_packed_message_is_rejected),
    };
    return cmocka_run_group_tests_name("link", tests, NULL, NULL);
}
