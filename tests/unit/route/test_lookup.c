/* Tests that the lookups sent to memds do not depend on the contents of the cache. */
#include "proto/bytes.h"
#include "proto/common.pb-c.h"
#include "test_route.h"
#include "world.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <time.h>

#include <cmocka.h>

enum {
    REQUESTS = 400,
};

/* Run requests four at a time, and return the number of lookups that memds received. If flush_every
 * is 0, the cache is never flushed. */
static uint64_t run_requests(struct world *w, size_t flush_every) {
    static struct client clients[4];
    uint64_t before = world_wait(w, &w->lookups, 0), done = world_wait(w, &w->done, 0);
    for (size_t n = 0; n < REQUESTS; n += 4) {
        if (flush_every > 0 && n % flush_every == 0)
            route_flush(w->route);
        for (size_t i = 0; i < 4; i++)
            world_request(&clients[i], w, n + i * (n / 4));
        (void)world_wait(w, &w->done, done + n + 4);
    }
    struct route_stats stats;
    route_stats(w->route, &stats);
    /* The timer sends the last refreshes. */
    uint64_t after = world_wait(w, &w->lookups, stats.lookups);
    assert_int_equal(after, stats.lookups);
    return after - before;
}

void memds_load_is_the_same_for_cold_caches(void **state) {
    (void)state;
    struct world w;
    struct route_stats warm, cold;
    world_begin(&w);
    (void)run_requests(&w, 0);
    route_stats(w.route, &warm);
    uint64_t asked_warm = run_requests(&w, 0), asked_cold = run_requests(&w, /* flush_every= */ 20);
    route_stats(w.route, &cold);
    struct rpc_stats rpc;
    rpc_stats(w.rpc, &rpc);
    if (rpc.timeouts == 0) { /* a long stall of the machine causes retries */
        assert_int_equal(asked_warm, 2 * REQUESTS);
        assert_int_equal(asked_cold, 2 * REQUESTS);
    }
    assert_true(cold.find_misses - warm.find_misses >= REQUESTS / 20);
    world_end(&w);
}

/* Memds responds to one message and holds the rest. That response must release every request that
 * it has the information for. */
void one_response_releases_all_its_waiters(void **state) {
    (void)state;
    struct world w;
    static struct client clients[12];
    struct rpc_stats rpc;
    uint64_t timeouts = 0, done = 0;
    world_begin(&w);
    pthread_mutex_lock(&w.lock); /* blocks the server */
    w.answers = 1;
    for (size_t i = 0; i < 12; i++) {
        clients[i] = (struct client){.world = &w};
        snprintf(clients[i].key, sizeof clients[i].key, "b%d", (int)i);
        world_call(&clients[i]);
    }
    while (done < 12) {
        pthread_mutex_unlock(&w.lock);
        (void)nanosleep(&(struct timespec){.tv_nsec = 1000000}, NULL);
        rpc_stats(w.rpc, &rpc);
        pthread_mutex_lock(&w.lock);
        w.answers +=
            /* The machine stalled, so the response may have come too late. */
            rpc.timeouts > timeouts;
        timeouts = rpc.timeouts;
        done = w.done;
    }
    w.answers = SIZE_MAX;
    for (size_t i = 0; i < w.held_count; i++) {
        struct held *h = &w.held[i];
        rpc_conn_reply(h->conn, h->id, TERCET__PB__FRAME_KIND__FRAME_LOOKUP, TC_OK,
                       tc_buf_slice(&h->answer));
        rpc_conn_unref(h->conn);
        tc_buf_deinit(&h->answer);
    }
    pthread_mutex_unlock(&w.lock);
    (void)world_wait(&w, &w.lookups, 12); /* every lookup was still sent */
    world_end(&w);
}

/* The hand-encoded request must decode correctly with both protobuf-c and route__batch_next. */
void lookups_are_encoded_as_protobuf(void **state) {
    (void)state;
    static const uint8_t long_key[300] = {1};
    const struct route_lookup lookups[] = {
        {0, TC_SLICE_LIT("music"), false},
        {1, TC_SLICE_EMPTY, true},
        {UINT64_MAX, tc_slice(long_key, sizeof long_key), false},
        {300, TC_SLICE_LIT("k"), true},
    };
    const size_t count = sizeof lookups / sizeof lookups[0];
    struct route_batch *b = route__batch_new(NULL);
    for (size_t i = 0; i < count; i++)
        route__batch_add(b, &lookups[i]);
    Tercet__Pb__LookupRequest *request =
        tercet__pb__lookup_request__unpack(NULL, b->request.len, b->request.data);
    struct tc_reader at = tc_reader(tc_buf_slice(&b->request));
    assert_non_null(request);
    assert_int_equal(request->n_lookups, count);
    for (size_t i = 0; i < count; i++) {
        const Tercet__Pb__Lookup *pb = request->lookups[i];
        const struct route_lookup *l = &lookups[i], back = route__batch_next(&at);
        assert_int_equal(pb->table_id, l->table_id);
        assert_int_equal(pb->has_key, l->table_id != 0);
        assert_int_equal(pb->before, l->before);
        assert_true(
            tc_slice_eq(l->table_id ? proto_slice(pb->key) : tc_slice_str(pb->table), l->bytes));
        assert_true(back.table_id == l->table_id && back.before == l->before);
        assert_true(tc_slice_eq(back.bytes, l->bytes));
    }
    assert_true(tc_reader_at_end(&at));
    tercet__pb__lookup_request__free_unpacked(request, NULL);
    route__batch_free(b);
}
