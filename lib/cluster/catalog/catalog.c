/* Builds the requests that read and write system records, and decodes the responses. */
#include "cluster/catalog/catalog_private.h"

#include "base/alloc.h"
#include "base/assert.h"
#include "proto/bytes.h"

#include <sys/random.h>

tc_err catalog_init(struct catalog *s, struct rpc *rpc, const char *const *addrs,
                    size_t addr_count) {
    *s = (struct catalog){.rpc = rpc, .addr_count = addr_count, .epoch = 1};
    if (addr_count == 0)
        return TC_EINVAL;
    const char **copy = tc_calloc(addr_count, sizeof *copy);
    s->peers = tc_calloc(addr_count, sizeof(struct rpc_peer *));
    memcpy((void *)copy, (const void *)addrs, addr_count * sizeof *addrs);
    s->addrs = copy;
    return TC_OK;
}

void catalog_disconnect(struct catalog *s) {
    for (size_t i = 0; s->peers && i < s->addr_count; i++) {
        rpc_peer_close(s->peers[i]);
        s->peers[i] = NULL;
    }
    s->leader_index = s->member_count = 0;
    s->epoch = 1;
}

void catalog_deinit(struct catalog *s) {
    catalog_disconnect(s);
    free((void *)s->peers);
    free((void *)(uintptr_t)s->addrs);
    *s = (struct catalog){0};
}

size_t catalog__index_of(const struct catalog *s, const char *addr) {
    size_t at = 0;
    while (at < s->addr_count && strcmp(s->addrs[at], addr) != 0)
        at++;
    return at;
}

/* Reuses the connections to addresses that are in both lists. */
tc_err catalog_move(struct catalog *s, const char *const *addrs, size_t addr_count) {
    struct catalog next;
    TC_TRY(catalog_init(&next, s->rpc, addrs, addr_count));
    next.epoch = s->epoch;
    next.stores = s->stores;
    next.found_ns = s->found_ns;
    for (size_t k = 0; k < s->addr_count; k++) {
        size_t i = s->peers[k] ? catalog__index_of(&next, rpc_peer_target(s->peers[k])) : SIZE_MAX;
        if (i >= addr_count || next.peers[i])
            continue;
        next.peers[i] = s->peers[k];
        s->peers[k] = NULL;
        next.leader_index = k == s->leader_index ? i : next.leader_index;
    }
    catalog_deinit(s);
    *s = next;
    return TC_OK;
}

static tc_err send_item_request(struct catalog *s, Tercet__Pb__ItemRequest *request) {
    uint8_t id[16];
    if (getrandom(id, sizeof id, 0) != (ssize_t)sizeof id)
        return TC_EIO;
    request->request_id = (ProtobufCBinaryData){sizeof id, id};
    request->group_id = SYSTEM_GID;
    struct catalog_request q = {TERCET__PB__FRAME_KIND__FRAME_ITEM, &request->base, &request->epoch,
                                &tercet__pb__item_reply__descriptor};
    ProtobufCMessage *reply;
    tc_err err = catalog__call_leader(s, &q, &reply);
    protobuf_c_message_free_unpacked(reply, NULL);
    request->request_id = (ProtobufCBinaryData){0};
    return err == TC_ECONDITION ? TC_ESTALE : err;
}

tc_err catalog_write(struct catalog *s, const struct system_record *r, uint64_t expected) {
    char kind[32];
    TC_ASSERT(r->kind.len < sizeof kind && r->version > expected);
    memcpy(kind, r->kind.data, r->kind.len);
    kind[r->kind.len] = '\0';
    struct tc_buf key = {0}, item = {0}, condition = {0};
    system_key(&key, kind, r->name);
    system_item(&item, r);
    system_condition(&condition, expected);
    Tercet__Pb__ItemRequest request = TERCET__PB__ITEM_REQUEST__INIT;
    request.op = TERCET__PB__ITEM_OP__ITEM_PUT;
    request.key = (ProtobufCBinaryData){key.len, key.data};
    request.item = (ProtobufCBinaryData){item.len, item.data};
    request.condition = (ProtobufCBinaryData){condition.len, condition.data};
    tc_err err = send_item_request(s, &request);
    tc_buf_deinit(&key);
    tc_buf_deinit(&item);
    tc_buf_deinit(&condition);
    return err;
}

tc_err catalog_delete(struct catalog *s, const char *kind, struct tc_slice name,
                      uint64_t expected) {
    struct tc_buf key = {0}, condition = {0};
    system_key(&key, kind, name);
    system_condition(&condition, expected);
    Tercet__Pb__ItemRequest request = TERCET__PB__ITEM_REQUEST__INIT;
    request.op = TERCET__PB__ITEM_OP__ITEM_DELETE;
    request.key = (ProtobufCBinaryData){key.len, key.data};
    request.condition = (ProtobufCBinaryData){condition.len, condition.data};
    tc_err err = send_item_request(s, &request);
    tc_buf_deinit(&key);
    tc_buf_deinit(&condition);
    return err;
}

/* Read one page from the leader. The caller frees *ret_page, even after an error. */
static tc_err read_page(struct catalog *s, Tercet__Pb__RangeRequest *request,
                        Tercet__Pb__RangeReply **ret_page) {
    struct catalog_request q = {TERCET__PB__FRAME_KIND__FRAME_RANGE, &request->base,
                                &request->epoch, &tercet__pb__range_reply__descriptor};
    ProtobufCMessage *reply;
    tc_err err = catalog__call_leader(s, &q, &reply);
    *ret_page = (Tercet__Pb__RangeReply *)reply;
    return err == TC_OK && *ret_page == NULL ? TC_ECORRUPT : err;
}

static Tercet__Pb__RangeRequest range_request(const struct tc_buf *start,
                                              const struct tc_buf *end) {
    Tercet__Pb__RangeRequest request = TERCET__PB__RANGE_REQUEST__INIT;
    request.group_id = SYSTEM_GID;
    request.start = (ProtobufCBinaryData){start->len, start->data};
    request.end = (ProtobufCBinaryData){end->len, end->data};
    request.consistent = true;
    request.max_bytes = 1024 * 1024;
    return request;
}

static tc_err read_range(struct catalog *s, const struct tc_buf *start, const struct tc_buf *end,
                         struct tc_arena *arena, struct catalog_records *ret_records) {
    struct catalog_records records = {0};
    struct tc_buf after = {0};
    Tercet__Pb__RangeRequest request = range_request(start, end);
    bool more = true;
    tc_err err = TC_OK;
    while (more && err == TC_OK) {
        Tercet__Pb__RangeReply *page;
        request.after = (ProtobufCBinaryData){after.len, after.data};
        err = read_page(s, &request, &page);
        if (err == TC_OK)
            err = catalog_add_items(arena, proto_slice(page->items), &records);
        more = err == TC_OK && page->more;
        if (more)
            err = system_page_next(&after, tc_slice(page->last_key.data, page->last_key.len));
        if (page)
            tercet__pb__range_reply__free_unpacked(page, NULL);
    }
    tc_buf_deinit(&after);
    if (err == TC_OK)
        *ret_records = records;
    return err;
}

tc_err catalog_read_between(struct catalog *s, const char *kind, struct tc_slice first,
                            struct tc_slice last, struct tc_arena *arena,
                            struct catalog_records *ret_records) {
    struct tc_buf start = {0}, end = {0};
    catalog_name_range(kind, first, last, &start, &end);
    tc_err err = read_range(s, &start, &end, arena, ret_records);
    tc_buf_deinit(&start);
    tc_buf_deinit(&end);
    return err;
}

tc_err catalog_read_from(struct catalog *s, const char *kind, struct tc_slice first,
                         struct tc_arena *arena, struct catalog_records *ret_records) {
    return catalog_read_between(s, kind, first, TC_SLICE_EMPTY, arena, ret_records);
}

tc_err catalog_read(struct catalog *s, const char *kind, struct tc_arena *arena,
                    struct catalog_records *ret_records) {
    return catalog_read_from(s, kind, TC_SLICE_EMPTY, arena, ret_records);
}

tc_err catalog_read_page(struct catalog *s, const char *kind, struct tc_slice after,
                         struct tc_arena *arena, struct catalog_records *ret_records,
                         bool *ret_more) {
    struct tc_buf start = {0}, end = {0}, key = {0};
    Tercet__Pb__RangeReply *page;
    system_kind_range(kind, &start, &end);
    if (after.len > 0)
        system_key(&key, kind, after);
    Tercet__Pb__RangeRequest request = range_request(&start, &end);
    request.after = (ProtobufCBinaryData){key.len, key.data};
    *ret_records = (struct catalog_records){0};
    tc_err err = read_page(s, &request, &page);
    if (err == TC_OK)
        err = catalog_add_items(arena, proto_slice(page->items), ret_records);
    *ret_more = err == TC_OK && page->more;
    if (page)
        tercet__pb__range_reply__free_unpacked(page, NULL);
    tc_buf_deinit(&start);
    tc_buf_deinit(&end);
    tc_buf_deinit(&key);
    return err;
}

tc_err catalog_get(struct catalog *s, const char *kind, struct tc_slice name,
                   struct tc_arena *arena, struct system_record *ret_record) {
    struct catalog_records found = {0};
    *ret_record = (struct system_record){0};
    if (name.len == 0 || name.len > SYSTEM_NAME_BYTES_MAX)
        return TC_OK; /* no record can have such a name */
    TC_TRY(catalog_read_between(s, kind, name, name, arena, &found));
    if (found.count > 0)
        *ret_record = found.at[0];
    return TC_OK;
}

tc_err catalog_get_table(struct catalog *s, const char *name, struct tc_arena *arena,
                         Tercet__Pb__TableDescriptor **ret_table) {
    struct system_record record;
    *ret_table = NULL;
    TC_TRY(catalog_get(s, SYSTEM_KIND_TABLE, tc_slice_str(name), arena, &record));
    return catalog_decode_table(&record, arena, ret_table);
}
