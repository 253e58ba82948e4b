/* Tests the choice between the two connections to a storage node. */
#include "test_route.h"
#include "world.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

/* Complete one request, and return the connection that served it. */
static const struct rpc_conn *request(struct world *w) {
    static struct client client;
    const uint64_t done = world_wait(w, &w->done, 0);
    world_request(&client, w, 0);
    (void)world_wait(w, &w->done, done + 1);
    return w->last_conn;
}

static void request_until_moved_from(struct world *w, const struct rpc_conn *conn) {
    const uint64_t deadline_ns = daemon_now_ns() + PATIENCE_S * UINT64_C(1000000000);
    while (request(w) == conn)
        assert_true(daemon_now_ns() < deadline_ns);
}

static void serve_only(struct world *w, const struct rpc_conn *conn) {
    pthread_mutex_lock(&w->lock);
    w->only_conn = conn;
    pthread_mutex_unlock(&w->lock);
}

void a_heavy_table_fails_over_to_the_first_connection(void **state) {
    (void)state;
    static struct world w;
    world_begin(&w);
    const struct rpc_conn *first = request(&w);
    const struct rpc_peer *light = route__peer(w.route, w.addr, /* table_id= */ 8);
    route__note_message(w.route, /* table_id= */ 7, SIZE_MAX / 2);
    request_until_moved_from(&w, first);
    assert_ptr_equal(route__peer(w.route, w.addr, /* table_id= */ 8), light);

    serve_only(&w, first);
    assert_ptr_equal(request(&w), first);
    (void)world_wait(&w, &w.broken, 1);

    serve_only(&w, NULL);
    request_until_moved_from(&w, first);
    world_end(&w);
}
