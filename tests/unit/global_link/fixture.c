#include "fixture.h"

#include "base/assert.h"
#include "core/global/group.h"

struct fixture fx;

static void append(struct call **calls, struct call call) {
    while (*calls != NULL)
        calls = &(*calls)->next;
    *calls = proto_arena_grow(&fx.arena, &call, 1, sizeof call);
}

static void call_group(void *user, uint64_t table_id, const Tercet__Pb__GroupRequest *request,
                       global_group_done *done, void *arg) {
    (void)user, (void)table_id;
    append(&fx.group_calls, (struct call){.group = proto_arena_copy(&fx.arena, &request->base),
                                          .group_done = done,
                                          .arg = arg});
}

static void call_region(void *user, const char *region, const Tercet__Pb__RegionRequest *request,
                        uint32_t deadline_ms, global_region_done *done, void *arg) {
    (void)user, (void)region, (void)deadline_ms;
    append(&fx.peer_calls, (struct call){.batch = proto_arena_copy(&fx.arena, &request->rows->base),
                                         .region_done = done,
                                         .arg = arg});
}

static bool admits(void *user, const Tercet__Pb__TableDescriptor *d) {
    (void)user, (void)d;
    return !fx.throttled;
}

static void report(void *user, const struct global_event *event) {
    (void)user;
    fx.event_rows[event->kind] += event->rows;
    fx.index_units += event->kind == GLOBAL_EVENT_INDEXED ? event->write_units : 0;
}

static void wake(void *user) {
    (void)user;
}

static uint64_t now_ms(void *user) {
    (void)user;
    return fx.now_ms;
}

static void notify(void *arg) {
    (void)arg;
    fx.notifications++;
}

int fixture_setup(void **state) {
    (void)state;
    const struct global_env env = {.call_group = call_group,
                                   .call_region = call_region,
                                   .admits = admits,
                                   .report = report,
                                   .wake_tick = wake,
                                   .wall_ms = now_ms,
                                   .mono_ms = now_ms};
    fx = (struct fixture){.links = global_links_new(&env, MEMORY_BYTES)};
    return 0;
}

int fixture_teardown(void **state) {
    (void)state;
    for (size_t i = 0; i < fx.open_count; i++)
        global_link_close(fx.open[i]);
    while (fx.group_calls != NULL)
        respond(TC_ECLOSED, NULL);
    while (fx.peer_calls != NULL)
        acknowledge(take(&fx.peer_calls), 0);
    global_links_free(fx.links);
    tc_arena_deinit(&fx.arena);
    return 0;
}

struct global_link *open_link(bool fills, const Tercet__Pb__LinkCheckpoint *checkpoint) {
    const struct global_link_plan plan = {.table = "orders",
                                          .region = "eu-west-1",
                                          .epoch = EPOCH,
                                          .self = 1,
                                          .fills = fills,
                                          .cut_ns = 5,
                                          .notify = notify};
    struct global_link **slot = &fx.open[fx.open_count++];
    *slot = global_link_open(fx.links, &plan, checkpoint);
    return *slot;
}

void pass_time(uint64_t ms) {
    const uint64_t until_ms = fx.now_ms + ms;
    for (uint64_t next_ms; (next_ms = global_links_tick(fx.links)) <= until_ms;)
        fx.now_ms = next_ms;
    fx.now_ms = until_ms;
}

struct call *take(struct call **calls) {
    struct call *call = *calls;
    TC_ASSERT(call != NULL);
    *calls = call->next;
    return call;
}

static ProtobufCBinaryData move_to_arena(struct tc_buf *bytes) {
    const struct tc_slice copy = tc_arena_dup(&fx.arena, tc_buf_slice(bytes));
    tc_buf_deinit(bytes);
    return proto_bytes(copy);
}

ProtobufCBinaryData hash_key(uint64_t hash) {
    struct tc_buf key = {0};
    if (hash != 0)
        tc_buf_append_u64be(&key, hash);
    return move_to_arena(&key);
}

Tercet__Pb__GroupReply *page_at(uint64_t index) {
    Tercet__Pb__GroupReply *page = proto_arena_new(&fx.arena, &tercet__pb__group_reply__descriptor);
    struct tc_buf row = {0};
    global_group_encode(&(struct global_group){.phase = GLOBAL_SERVING, .epoch = EPOCH}, &row);
    page->row = move_to_arena(&row);
    page->position = proto_arena_new(&fx.arena, &tercet__pb__group_position__descriptor);
    page->position->group_id = 2;
    page->position->index = page->position->time_ns = index;
    return page;
}

Tercet__Pb__GroupReply *with_row(Tercet__Pb__GroupReply *page, uint64_t hash, uint64_t time_ns,
                                 size_t item_bytes) {
    Tercet__Pb__GlobalRow *row = proto_arena_new(&fx.arena, &tercet__pb__global_row__descriptor);
    row->key = hash_key(hash);
    row->item = proto_bytes(tc_slice(tc_arena_calloc(&fx.arena, item_bytes, 1), item_bytes));
    row->time_ns = time_ns;
    page->rows = proto_arena_grow(&fx.arena, page->rows, page->n_rows, sizeof(void *));
    page->rows[page->n_rows++] = row;
    return page;
}

Tercet__Pb__GroupRequest *respond(tc_err err, const Tercet__Pb__GroupReply *page) {
    struct call *call = take(&fx.group_calls);
    call->group_done(call->arg, err, page);
    return call->group;
}

void acknowledge(struct call *call, size_t deferred) {
    Tercet__Pb__RegionReply reply = TERCET__PB__REGION_REPLY__INIT;
    reply.deferred = &(uint32_t){0};
    reply.n_deferred = deferred;
    call->region_done(call->arg, TC_OK, &reply);
}
