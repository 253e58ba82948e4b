#include "base/assert.h"
#include "daemon/rpc/certificate.h"
#include "daemon/rpc/daemon_rpc.h"
#include "rpc/peer.h"
#include "rpc/server.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/x509.h>
#include <sched.h>
#include <stdio.h>
#include <unistd.h>

static void ignore_frames(void *user, struct rpc_conn *conn, struct rpc_frames *frames) {
    (void)user, (void)conn;
    rpc_frames_unref(frames);
}

static bool exported(struct daemon *d, const char *line) {
    struct tc_buf text = {0};
    daemon_metrics_text(d->metrics, &text);
    tc_buf_append_u8(&text, 0);
    bool found = strstr((const char *)text.data, line) != NULL;
    tc_buf_deinit(&text);
    return found;
}

/* A node connects to itself. Its totals increase, and can still be exported after the stop. */
static void test_totals(void **state) {
    (void)state;
    static struct daemon_rpc r;
    struct daemon_spec spec = {.name = "self",
                               .summary = "talks to itself",
                               .shared_metrics = daemon_rpc_metrics_table(),
                               .shared_metrics_values = &r.metrics};
    struct daemon d;
    int code = 0;
    char name[] = "self", level[] = "--log-level=error", *argv[] = {name, level, NULL};
    assert_true(daemon_setup(&d, &spec, 2, argv, &code));
    assert_int_equal(daemon_rpc_start(&r, &d), TC_OK);
    struct rpc_server_config listen = {.listen = "127.0.0.1:0", .on_frames = ignore_frames};
    struct rpc_server *server = NULL;
    assert_int_equal(rpc_server_start(r.rpc, &listen, &server), TC_OK);
    char target[32];
    snprintf(target, sizeof target, "127.0.0.1:%u", rpc_server_port(server));
    struct rpc_peer_config to_self = {.target = target, .node = "self-a"};
    struct rpc_peer *peer = NULL;
    assert_int_equal(rpc_peer_open(r.rpc, &to_self, &peer), TC_OK);
    while (rpc_peer_state(peer) != RPC_PEER_UP || !exported(&d, "tercet_rpc_peers_up 1\n"))
        ;
    assert_true(exported(&d, "tercet_rpc_conns_open 1\n"));
    assert_true(exported(&d, "# TYPE tercet_rpc_frames_sent_total counter\n"));
    daemon_rpc_stop(&r);
    assert_true(exported(&d, "tercet_rpc_peers_up 0\n"));
    daemon_rpc_stop(&r);
    assert_int_equal(daemon_teardown(&d), 0);
}

enum {
    POSTERS = 3,
    POSTS = 3000, /* posts per thread, and requests from the worker to itself */
};

/* A polling worker, whose entries come from other threads and from callbacks on its own thread. */
struct polled {
    struct rpc *rpc;
    struct rpc_peer *self;
    struct daemon_worker *worker;
    pthread_t thread;
    uint64_t posted, answered, elsewhere, ticks;
};

static void answer_frames(void *user, struct rpc_conn *conn, struct rpc_frames *frames) {
    (void)user;
    for (size_t i = 0; i < frames->count; i++)
        rpc_conn_reply(conn, frames->frames[i].id, frames->frames[i].kind, TC_OK, TC_SLICE_EMPTY);
    rpc_frames_unref(frames);
}

static void on_answer(void *user, const struct rpc_reply *reply) {
    struct polled *p = user;
    TC_ASSERT(reply->err == TC_OK);
    p->elsewhere += !pthread_equal(p->thread, pthread_self());
    tc_err err = daemon_worker_post_reserved(p->worker, &p->answered);
    TC_ASSERT(err == TC_OK);
}

static uint64_t run_polled(void *user, void **entries, size_t count, uint64_t now_ns) {
    struct polled *p = user;
    p->thread = pthread_self();
    p->ticks += count == 0;
    rpc_hold(p->rpc);
    for (size_t i = 0; i < count; i++) {
        uint64_t *what = entries[i];
        __atomic_fetch_add(what, 1, __ATOMIC_RELEASE);
        if (what != &p->posted)
            continue;
        tc_err err = rpc_peer_request(p->self, 10, TC_SLICE_EMPTY, 0, on_answer, p);
        TC_ASSERT(err == TC_OK);
    }
    rpc_release(p->rpc);
    return now_ns + 2000000;
}

static void *post_entries(void *user) {
    struct polled *p = user;
    for (int i = 0; i < POSTS; i++)
        while (daemon_worker_post(p->worker, &p->posted) == TC_EBUSY)
            sched_yield();
    return NULL;
}

static void test_worker_polls(void **state) {
    (void)state;
    struct polled p = {0};
    struct rpc_config config = {.self = {.cluster = "test", .daemon = "t", .node = "a"}};
    struct rpc_server_config listen = {.listen = "127.0.0.1:0", .on_frames = answer_frames};
    struct rpc_server *server = NULL;
    assert_int_equal(rpc_start(&config, &p.rpc), TC_OK);
    assert_int_equal(rpc_server_start(p.rpc, &listen, &server), TC_OK);
    char target[32];
    snprintf(target, sizeof target, "127.0.0.1:%u", rpc_server_port(server));
    struct rpc_peer_config to_self = {.target = target, .frames_max = POSTERS * POSTS};
    assert_int_equal(rpc_peer_open(p.rpc, &to_self, &p.self), TC_OK);
    struct daemon_worker_config worker = {.name = "polls",
                                          .count_max = 100,
                                          .reserve_count = POSTERS * POSTS,
                                          .run = run_polled,
                                          .user = &p,
                                          .poller = daemon_rpc_poller(p.rpc)};
    assert_int_equal(daemon_worker_start(&worker, &p.worker), TC_OK);
    pthread_t threads[POSTERS];
    for (int i = 0; i < POSTERS; i++)
        assert_int_equal(pthread_create(&threads[i], NULL, post_entries, &p), 0);
    for (int i = 0; i < POSTERS; i++)
        pthread_join(threads[i], NULL);
    while (__atomic_load_n(&p.answered, __ATOMIC_ACQUIRE) < POSTERS * POSTS)
        sched_yield();
    daemon_worker_stop(p.worker);
    assert_int_equal(p.posted, POSTERS * POSTS);
    assert_int_equal(p.answered, POSTERS * POSTS);
    assert_int_equal(p.elsewhere, 0);
    assert_true(p.ticks > 0);
    rpc_stop(p.rpc);
}

static void append_certificate(const char *path, EVP_PKEY *key, int64_t end_s) {
    X509 *cert = X509_new();
    TC_ASSERT(cert != NULL);
    ASN1_TIME_set(X509_getm_notBefore(cert), 0);
    ASN1_TIME_set(X509_getm_notAfter(cert), (time_t)end_s);
    X509_set_pubkey(cert, key);
    TC_ASSERT(X509_sign(cert, key, EVP_sha256()) > 0);
    FILE *f = fopen(path, "ab");
    TC_ASSERT(f != NULL && PEM_write_X509(f, cert) == 1);
    fclose(f);
    X509_free(cert);
}

/* The expiry of a chain is that of the certificate that expires first. */
static void test_certificate_end(void **state) {
    (void)state;
    char path[64];
    snprintf(path, sizeof path, "/tmp/tercet-certificate-%d", getpid());
    EVP_PKEY *key = EVP_EC_gen("P-256");
    TC_ASSERT(key != NULL);
    assert_int_equal(daemon_certificate_expiry_ns(""), 0);
    assert_int_equal(daemon_certificate_expiry_ns(path), 0);
    append_certificate(path, key, 2000000000);
    assert_int_equal(daemon_certificate_expiry_ns(path), INT64_C(2000000000000000000));
    append_certificate(path, key, 1900000000);
    append_certificate(path, key, 2100000000);
    assert_int_equal(daemon_certificate_expiry_ns(path), INT64_C(1900000000000000000));
    EVP_PKEY_free(key);
    unlink(path);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_totals),
        cmocka_unit_test(test_worker_polls),
        cmocka_unit_test(test_certificate_end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
