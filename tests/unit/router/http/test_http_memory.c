/* The limits on response memory, over loopback. A path is the size of the response in MiB; the
 * handler keeps a request for /later until the test answers it. */
#include "test_http.h"

#include "http/server/http_private.h"

#include <arpa/inet.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

enum {
    MIB = 1024 * 1024,
    STRIPE_BYTES = 10007, /* each stripe of a body is filled with its number */
    POLLS_MAX = 30 * 1000,
};

#define GET(path) "GET /" path " HTTP/1.1\r\nHost: a\r\n\r\n"
#define WAIT_UNTIL(condition)                                                                      \
    for (int polls = 0; !(condition); pause_briefly())                                             \
    assert_true(polls++ < POLLS_MAX)

struct fixture {
    struct http_server *server;
    struct http_request *_Atomic later;
};

static void pause_briefly(void) {
    (void)nanosleep(&(struct timespec){.tv_nsec = 1000000}, NULL);
}

static void respond_with_size(struct http_request *r, size_t len) {
    r->status = http_response_reserve(r, len) ? 200 : 503;
    for (size_t at = 0; r->status == 200 && at < len; at += STRIPE_BYTES) {
        const size_t n = len - at < STRIPE_BYTES ? len - at : STRIPE_BYTES;
        memset(tc_buf_extend(&r->answer, n), (uint8_t)(at / STRIPE_BYTES), n);
    }
    http_respond(r);
}

static void handle_request(void *user, struct http_request *r) {
    struct fixture *f = user;
    if (tc_slice_eq(r->head->path, TC_SLICE_LIT("/later"))) {
        r->expected_bytes = HTTP_CONN_RESPONSE_BYTES_MAX;
        f->later = r;
        return;
    }
    respond_with_size(r, strtoul((const char *)r->head->path.data + 1, NULL, 10) * MIB);
}

static void start_server(struct fixture *f, struct http_options o) {
    o.handler = handle_request;
    o.user = f;
    assert_int_equal(http_server_start(&o, &f->server), TC_OK);
}

static int send_request(struct fixture *f, const char *text) {
    int fd = socket(AF_INET, SOCK_STREAM, 0), window = 64 * 1024;
    struct sockaddr_in a = {.sin_family = AF_INET,
                            .sin_port = htons(http_server_port(f->server)),
                            .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    struct timeval limit = {.tv_sec = POLLS_MAX / 1000};
    setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit);
    setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &window, sizeof window);
    assert_int_equal(connect(fd, (struct sockaddr *)&a, sizeof a), 0);
    assert_int_equal(send(fd, text, strlen(text), MSG_NOSIGNAL), (ssize_t)strlen(text));
    return fd;
}

/* Read one response completely and return its status. */
static long receive_status(int fd) {
    static uint8_t body[STRIPE_BYTES];
    char head[512] = {0};
    for (size_t len = 0; strstr(head, "\r\n\r\n") == NULL; len++) {
        assert_true(len + 1 < sizeof head);
        assert_int_equal(recv(fd, head + len, 1, 0), 1);
    }
    const char *length = strstr(head, "Content-Length:");
    size_t left = length ? strtoul(length + strlen("Content-Length:"), NULL, 10) : 0;
    for (uint8_t stripe = 0; left > 0; stripe++) {
        ssize_t got = recv(fd, body, left < sizeof body ? left : sizeof body, MSG_WAITALL);
        assert_true(got > 0);
        assert_true(body[0] == stripe && memcmp(body, body + 1, (size_t)got - 1) == 0);
        left -= (size_t)got;
    }
    return strtol(head + strlen("HTTP/1.1"), NULL, 10);
}

/* A request on a connection of its own. The loop has handled earlier events when it returns. */
static long exchange_once(struct fixture *f, const char *text) {
    int fd = send_request(f, text);
    long status = receive_status(fd);
    close(fd);
    return status;
}

static struct http_stats server_stats(struct fixture *f) {
    return http_server_stats(f->server);
}

static void unsent_and_expected_responses_hold_back_the_pipeline(void **state) {
    (void)state;
    struct fixture f = {0};
    start_server(&f, http_options_default());
    int fd = send_request(&f, GET("later") GET("12") GET("12") GET("0"));
    WAIT_UNTIL(f.later != NULL);
    assert_int_equal(exchange_once(&f, GET("0")), 200);
    assert_int_equal(server_stats(&f).request_count, 2);
    respond_with_size(f.later, 0);
    WAIT_UNTIL(server_stats(&f).response_bytes == 12 * MIB);
    assert_int_equal(exchange_once(&f, GET("0")), 200);
    assert_int_equal(server_stats(&f).request_count, 4);
    for (int i = 0; i < 4; i++)
        assert_int_equal(receive_status(fd), 200);
    WAIT_UNTIL(server_stats(&f).response_bytes == 0);
    close(fd);
    http_server_free(f.server);
}

static void large_responses_leave_room_for_smaller_ones(void **state) {
    (void)state;
    struct fixture f = {0};
    struct http_options o = http_options_default();
    o.response_bytes_max = 16 * MIB;
    o.stall_ms_max = o.write_ms_max;
    start_server(&f, o);
    int fd = send_request(&f, GET("12"));
    WAIT_UNTIL(server_stats(&f).response_bytes == 12 * MIB);
    assert_int_equal(exchange_once(&f, GET("3")), 503);
    assert_int_equal(exchange_once(&f, GET("1")), 200);
    assert_int_equal(server_stats(&f).shed_count, 1);
    close(fd);
    WAIT_UNTIL(server_stats(&f).response_bytes == 0);
    assert_int_equal(exchange_once(&f, GET("3")), 200);
    http_server_free(f.server);
}

static void stalled_clients_are_closed_only_when_memory_is_short(void **state) {
    (void)state;
    struct fixture f = {0};
    struct http_options o = http_options_default();
    o.response_bytes_max = 16 * MIB;
    o.stall_ms_max = 0;
    start_server(&f, o);
    int fd = send_request(&f, GET("12"));
    WAIT_UNTIL(server_stats(&f).response_bytes == 12 * MIB);
    assert_int_equal(exchange_once(&f, GET("0")), 200);
    assert_int_equal(server_stats(&f).slow_reader_count, 0);
    assert_int_equal(exchange_once(&f, GET("3")), 503);
    WAIT_UNTIL(server_stats(&f).response_bytes == 0);
    assert_int_equal(server_stats(&f).slow_reader_count, 1);
    assert_int_equal(server_stats(&f).timeout_count, 0);
    assert_int_equal(exchange_once(&f, GET("3")), 200);
    close(fd);
    http_server_free(f.server);
}

static void a_client_that_reads_nothing_times_out(void **state) {
    (void)state;
    struct fixture f = {0};
    struct http_options o = http_options_default();
    o.write_ms_max = 1;
    start_server(&f, o);
    int fd = send_request(&f, GET("12"));
    WAIT_UNTIL(server_stats(&f).slow_reader_count == 1);
    WAIT_UNTIL(server_stats(&f).response_bytes == 0 && server_stats(&f).open_count == 0);
    close(fd);
    http_server_free(f.server);
}

/* Wait for a request for /later, and respond from this thread when the loop is probably idle. */
static void respond_later(struct fixture *f, size_t len) {
    WAIT_UNTIL(f->later != NULL);
    pause_briefly();
    respond_with_size(atomic_exchange(&f->later, NULL), len);
}

/* The responding thread writes for the idle loop, and leaves to it what it cannot finish: a
 * response that fills the socket, a connection that is broken, and the idle timeout. */
static void an_idle_loop_takes_over_from_the_responding_thread(void **state) {
    (void)state;
    struct fixture f = {0};
    struct http_options o = http_options_default();
    o.idle_ms_max = 200;
    start_server(&f, o);
    for (size_t len = 0; len <= 8 * MIB; len += 8 * MIB) {
        int fd = send_request(&f, GET("later"));
        respond_later(&f, len);
        assert_int_equal(receive_status(fd), 200);
        WAIT_UNTIL(server_stats(&f).open_count == 0);
        close(fd);
    }
    int fd = send_request(&f, GET("later"));
    WAIT_UNTIL(f.later != NULL);
    setsockopt(fd, SOL_SOCKET, SO_LINGER, &(struct linger){.l_onoff = 1}, sizeof(struct linger));
    close(fd);
    respond_later(&f, 1);
    WAIT_UNTIL(server_stats(&f).open_count == 0 && server_stats(&f).response_bytes == 0);
    http_server_free(f.server);
}

/* Unless the socket fills up, no event tells the loop to continue. */
static void responses_continue_across_write_budgets(void **state) {
    (void)state;
    struct fixture f = {0};
    start_server(&f, http_options_default());
    for (size_t budgets = 1; budgets <= 3; budgets++) {
        int fd = send_request(&f, GET("later"));
        respond_later(&f, budgets * HTTP__WRITE_BUDGET_BYTES);
        assert_int_equal(receive_status(fd), 200);
        close(fd);
    }
    int fd = send_request(&f, GET("1") GET("0") GET("1"));
    assert_int_equal(shutdown(fd, SHUT_WR), 0);
    for (int i = 0; i < 3; i++)
        assert_int_equal(receive_status(fd), 200);
    close(fd);
    assert_int_equal(exchange_once(&f, "GET /1 HTTP/1.0\r\n\r\n"), 200);
    WAIT_UNTIL(server_stats(&f).open_count == 0 && server_stats(&f).response_bytes == 0);
    http_server_free(f.server);
}

const struct CMUnitTest http_memory_tests[HTTP_MEMORY_TESTS] = {
    cmocka_unit_test(unsent_and_expected_responses_hold_back_the_pipeline),
    cmocka_unit_test(large_responses_leave_room_for_smaller_ones),
    cmocka_unit_test(stalled_clients_are_closed_only_when_memory_is_short),
    cmocka_unit_test(a_client_that_reads_nothing_times_out),
    cmocka_unit_test(an_idle_loop_takes_over_from_the_responding_thread),
    cmocka_unit_test(responses_continue_across_write_budgets),
};
