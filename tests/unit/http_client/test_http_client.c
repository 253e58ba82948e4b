/* The test plays the server on a loopback socket, between polls of the driver. */
#include "http/client/exchange.h"
#include "http/client/url.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <arpa/inet.h>
#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

static const char REPLY[] = "HTTP/1.1 429 Slow\r\nRetry-After: 7\r\nConnection: close\r\n"
                            "Date: Thu, 01 Jan 1970 00:01:00 GMT\r\nContent-Length: 5\r\n\r\nhello";
static int listener;
static char url[64], received[1024];
static struct http_driver *driver;
static struct http_exchange x;
static struct tc_buf response;
static bool done;

static void set_done(void *user) {
    *(bool *)user = true;
}

static int set_up(void **state) {
    (void)state;
    struct sockaddr_in a = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t len = sizeof a;
    listener = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
    assert_int_equal(bind(listener, (struct sockaddr *)&a, len), 0);
    assert_int_equal(getsockname(listener, (struct sockaddr *)&a, &len), 0);
    snprintf(url, sizeof url, "http://127.0.0.1:%d/", ntohs(a.sin_port));
    driver = http_driver_new(1);
    x.request = (struct http_outgoing){.method = "POST",
                                       .url = url,
                                       .response = &response,
                                       .response_bytes_max = 5,
                                       .timeout_ms = 60000,
                                       .on_done = set_done,
                                       .user = &done};
    return listen(listener, 8);
}

static int tear_down(void **state) {
    (void)state;
    http_driver_cancel(driver, &x);
    http_exchange_close(&x);
    http_driver_free(driver);
    tc_buf_deinit(&response);
    return close(listener);
}

static void serve(void) {
    int fd = -1;
    memset(received, 0, sizeof received);
    http_driver_start(driver, &x);
    for (done = false; !done; http_driver_poll(driver, 1)) {
        if (fd < 0)
            fd = accept4(listener, NULL, NULL, SOCK_NONBLOCK);
        else if (!received[0] && read(fd, received, sizeof received - 1) > 0)
            assert_int_equal(write(fd, REPLY, strlen(REPLY)), strlen(REPLY));
    }
    close(fd);
}

static void test_response_and_limit(void **state) {
    (void)state;
    http_exchange_add_header(&x, TC_SLICE_LIT("Accept"), TC_SLICE_LIT(""));
    http_exchange_forward_header(&x, "Empty", "");
    serve();
    assert_null(strstr(received, "Accept"));
    assert_non_null(strstr(received, "Empty:"));
    assert_true(x.result.status == 429 && x.result.retry_after_s == 7 && response.len == 5);
    assert_true(x.result.began_head && !x.result.began_body);
    assert_int_equal(http_parse_date(http_exchange_response_header(&x, "Date")), 60);
    x.request.response_bytes_max = 4;
    x.request.method = "DELETE";
    serve();
    assert_non_null(strstr(received, "DELETE / "));
    assert_true(x.result.err == TC_ELIMIT && x.result.status == 0 && x.result.head_status == 429);
}

static void test_proxy(void **state) {
    (void)state;
    setenv("http_proxy", url, 1);
    unsetenv("no_proxy");
    unsetenv("NO_PROXY");
    serve();
    assert_non_null(strstr(received, "POST / "));
    x.request.uses_proxy = true;
    serve();
    assert_non_null(strstr(received, "POST http://"));
}

static void test_failures(void **state) {
    (void)state;
    static atomic_bool is_canceled = true;
    x.request.is_canceled = &is_canceled;
    assert_int_equal(http_exchange_run(&x)->err, TC_ECLOSED);
    is_canceled = false;
    x.request.https_only = true;
    assert_int_equal(http_exchange_run(&x)->err, TC_EINVAL);
    x.request.https_only = false;
    x.request.timeout_ms = 10;
    assert_int_equal(http_exchange_run(&x)->err, TC_ETIMEOUT);
    http_driver_start(driver, &x); /* tear_down cancels it */
}

static void test_urls(void **state) {
    (void)state;
    char host[8];
    struct tc_buf text = {0};
    assert_true(http_url_host("http://a.test@b.test/", host, sizeof host));
    assert_string_equal(host, "b.test");
    assert_true(http_url_same_server("https://A.test/x", "https://a.test:443"));
    assert_false(http_url_same_server("https://a.test", "https://a.test:444"));
    assert_false(http_url_complete("ftp://a.test", "/p", &text));
    http_url_escape(TC_SLICE_LIT("&"), &text);
    assert_true(http_url_complete("http://a.test", "/p", &text));
    assert_string_equal((const char *)text.data, "%26http://a.test/p");
    tc_buf_deinit(&text);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_response_and_limit, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_proxy, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_failures, set_up, tear_down),
        cmocka_unit_test(test_urls),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
