#include "fixture.h"

#include "base/mutant.h"
#include "core/cluster/format_levels.h"
#include "core/entry/change.h"
#include "engine/archive/segment.h"

Tercet__Pb__ReadLogReply *page;
static uint64_t schema_version, next_index;
static struct tc_buf text;

int stream_setup(void **state) {
    (void)state;
    start_cluster(tc_mutant);
    cluster.epoch = 0;
    cluster.format_level = FORMAT_LEVEL_STREAMS;
    cluster_report_directory(&cluster, 2);
    next_index = 1;
    const struct index_schema s = next_schema();
    install_schema(&s);
    return 0;
}

int stream_teardown(void **state) {
    (void)state;
    cluster_deinit(&cluster);
    tc_mutant = NULL;
    injected_error = TC_OK;
    return 0;
}

struct index_schema next_schema(void) {
    return (struct index_schema){.version = ++schema_version,
                                 .kind = INDEX_TABLE,
                                 .hash = {TC_SLICE_LIT("pk"), ITEM_S},
                                 .captures = {{.id = 100, .old_images = true}},
                                 .capture_count = 1};
}

void activate_schema(const struct index_schema *s) {
    uint64_t version = 0;
    for (int i = 0; i < PATIENCE && version < s->version; i++) {
        (void)index_set_schema(&cluster, leader_node(), GID, s, &version);
        cluster_run(&cluster, 5);
    }
    assert_int_equal(version, s->version);
    cluster_run(&cluster, 100);
}

void install_schema(const struct index_schema *s) {
    activate_schema(s);
    assert_int_equal(read_log(leader_node(), log_request(0)), TC_OK);
    assert_true(page->captures_settled);
}

void restart_stores(void) {
    for (int i = 0; i < NODES; i++) {
        cluster_stop(&cluster, i, /* power_loss= */ false);
        cluster_start(&cluster, i);
    }
    (void)cluster_wait_leader(&cluster);
}

const char *long_value(size_t len) {
    static char value[ITEM_BYTES_MAX];
    memset(value, 'x', len);
    value[len] = 0;
    return value;
}

Tercet__Pb__ReadLogRequest log_request(uint64_t first) {
    Tercet__Pb__ReadLogRequest req = TERCET__PB__READ_LOG_REQUEST__INIT;
    req.group_id = GID;
    req.first = first;
    req.max_bytes = UINT32_MAX;
    return req;
}

uint64_t send_read(int node, Tercet__Pb__ReadLogRequest req) {
    const uint64_t token = ++cluster.next_token;
    store_read_log(cluster.nodes[node].store, token, &req);
    cluster_drain(&cluster, &cluster.nodes[node]);
    return token;
}

tc_err wait_for_page(uint64_t token) {
    const struct reply *r = wait_for(token);
    tercet__pb__read_log_reply__free_unpacked(page, NULL);
    page = tercet__pb__read_log_reply__unpack(NULL, r->payload.len, r->payload.data);
    assert_non_null(page);
    return r->err;
}

tc_err read_log(int node, Tercet__Pb__ReadLogRequest req) {
    return wait_for_page(send_read(node, req));
}

static void describe_image(struct tc_slice item) {
    struct item_value v;
    if (item.len > 0 && item_check(item) == TC_OK && item_get(item, TC_SLICE_LIT("a"), &v))
        tc_buf_append(&text, v.body.data, 1);
}

static void describe_write(struct tc_slice body) {
    struct entry_write w;
    struct entry_change c;
    assert_int_equal(entry_write_decode(body, &w), TC_OK);
    for (struct entry_change_iter it = entry_change_iter(&w); entry_change_next(&it, &c);) {
        tc_buf_printf(&text, "%c(", "?IMR"[c.kind]);
        describe_image(c.old_image);
        tc_buf_append_str(&text, ">");
        describe_image(c.mutation.item);
        tc_buf_append_str(&text, ") ");
    }
}

const char *new_changes(void) {
    struct archive_entry e;
    tc_buf_clear(&text);
    do {
        assert_int_equal(read_log(leader_node(), log_request(next_index)), TC_OK);
        for (struct tc_slice rest = proto_slice(page->entries); archive_entry_next(&rest, &e);) {
            assert_int_equal(e.index, next_index++);
            if (e.type == PAXOS_WRITE)
                describe_write(e.body);
        }
    } while (page->entries.len > 0);
    tc_buf_append_u8(&text, 0);
    return (const char *)text.data;
}

int main(void) {
    for (int i = 0; i < KEYS; i++)
        cluster_make_key(&keys[i], i);
    return change_tests() + consistent_read_tests() + period_tests() + read_log_tests() +
           reshape_tests();
}
