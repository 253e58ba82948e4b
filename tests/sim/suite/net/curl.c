/* The part of libcurl that the canary uses; the linker redirects its calls here (--wrap). One
 * request at a time goes over the simulated network to a router (http.c). A cut link or a
 * router's death causes a timeout, and a router that is not listening a connection error. */
#define CURL_DISABLE_TYPECHECK

#include "sim/suite/net/wire.h"
#include "sim/suite/suite.h"

#include "base/assert.h"

#include <curl/curl.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

CURLcode __wrap_curl_global_init(long flags);
void __wrap_curl_global_cleanup(void);
CURL *__wrap_curl_easy_init(void);
CURLcode __wrap_curl_easy_setopt(CURL *curl, CURLoption option, ...);
CURLcode __wrap_curl_easy_perform(CURL *curl);
CURLcode __wrap_curl_easy_getinfo(CURL *curl, CURLINFO info, ...);
CURLHcode __wrap_curl_easy_header(CURL *curl, const char *name, size_t index, unsigned origin,
                                  int request, struct curl_header **ret_header);
void __wrap_curl_easy_cleanup(CURL *curl);

struct easy {
    uint32_t router; /* process ID */
    uint64_t timeout_ns;
    curl_write_callback write;
    void *user;
    const struct curl_slist *headers;
    struct tc_slice body;
    long status;
    char date[40];
    struct curl_header date_header;
};

/* A request in flight. Its sender may die or time out before the response arrives. */
struct transfer {
    struct suite_proc *from, *to;
    uint64_t incarnation;
    bool abandoned;
    bool refused;
    bool responded;
    struct tc_buf head, body, response;
    long status;
    uint64_t date_s;
};

CURLcode __wrap_curl_global_init(long flags) {
    (void)flags;
    return CURLE_OK;
}

void __wrap_curl_global_cleanup(void) {}

CURL *__wrap_curl_easy_init(void) {
    struct easy *e = calloc(1, sizeof *e);
    TC_ASSERT(e != NULL);
    return e;
}

void __wrap_curl_easy_cleanup(CURL *curl) {
    free(curl);
}

/* http://127.0.0.1:PORT/ */
static uint32_t router_of(const char *url) {
    const char *colon = strrchr(url, ':');
    TC_ASSERT(colon != NULL);
    return (uint32_t)strtoul(colon + 1, NULL, 10) - HTTP_PORT_BASE;
}

static void set_option(struct easy *e, CURLoption option, va_list args) {
    switch ((int)option) {
    case CURLOPT_URL:
        e->router = router_of(va_arg(args, const char *));
        break;
    case CURLOPT_TIMEOUT_MS:
        e->timeout_ns = (uint64_t)va_arg(args, long) * SUITE_MS;
        break;
    case CURLOPT_WRITEFUNCTION:
        e->write = va_arg(args, curl_write_callback);
        break;
    case CURLOPT_WRITEDATA:
        e->user = va_arg(args, void *);
        break;
    case CURLOPT_HTTPHEADER:
        e->headers = va_arg(args, const struct curl_slist *);
        break;
    case CURLOPT_POSTFIELDS:
        e->body.data = va_arg(args, const uint8_t *);
        break;
    case CURLOPT_POSTFIELDSIZE:
        e->body.len = (size_t)va_arg(args, long);
        break;
    case CURLOPT_PROXY: /* irrelevant in the simulation */
    case CURLOPT_ACCEPT_ENCODING:
    case CURLOPT_NOSIGNAL:
    case CURLOPT_PROTOCOLS_STR:
        break;
    default:
        TC_ASSERT(!"this libcurl option is not simulated");
    }
}

CURLcode __wrap_curl_easy_setopt(CURL *curl, CURLoption option, ...) {
    va_list args;
    va_start(args, option);
    set_option(curl, option, args);
    va_end(args);
    return CURLE_OK;
}

CURLcode __wrap_curl_easy_getinfo(CURL *curl, CURLINFO info, ...) {
    const struct easy *e = curl;
    va_list args;
    TC_ASSERT(info == CURLINFO_RESPONSE_CODE);
    va_start(args, info);
    *va_arg(args, long *) = e->status;
    va_end(args);
    return CURLE_OK;
}

CURLHcode __wrap_curl_easy_header(CURL *curl, const char *name, size_t index, unsigned origin,
                                  int request, struct curl_header **ret_header) {
    static char DATE[] = "Date";
    struct easy *e = curl;
    TC_ASSERT(strcmp(name, DATE) == 0 && index == 0 && origin == CURLH_HEADER && request == -1);
    e->date_header = (struct curl_header){.name = DATE, .value = e->date, .amount = 1};
    *ret_header = &e->date_header;
    return e->date[0] ? CURLHE_OK : CURLHE_MISSING;
}

/* ---- one request */

static void transfer_free(struct transfer *t) {
    tc_buf_deinit(&t->head);
    tc_buf_deinit(&t->body);
    tc_buf_deinit(&t->response);
    free(t);
}

/* Wake the sender if it is still waiting; otherwise free the request. */
static void wake_sender(struct transfer *t) {
    if (t->abandoned || !t->from->alive || t->from->incarnation != t->incarnation)
        transfer_free(t);
    else
        suite_wake(t->from, t, /* all= */ true);
}

static void on_response(void *user, const struct suite_response *a) {
    struct transfer *t = user;
    if (!suite_net_open(t->from->suite, t->to->id, t->from->id))
        return; /* the sender will time out */
    t->responded = true;
    t->status = (long)a->status;
    t->date_s = a->date_s;
    tc_buf_append_slice(&t->response, a->body);
    wake_sender(t);
}

static void request_arrives(struct suite *s, void *arg) {
    struct transfer *t = arg;
    if (!suite_net_open(s, t->from->id, t->to->id))
        return;
    t->refused = !suite_http_request(t->to, tc_buf_slice(&t->head), tc_buf_slice(&t->body), NULL,
                                     on_response, t);
    if (t->refused)
        wake_sender(t);
}

static struct transfer *transfer_new(const struct easy *e) {
    struct transfer *t = calloc(1, sizeof *t);
    TC_ASSERT(t != NULL);
    t->from = suite_proc_self();
    t->incarnation = t->from->incarnation;
    TC_ASSERT(e->router < t->from->suite->proc_count);
    t->to = &t->from->suite->procs[e->router];
    tc_buf_append_str(&t->head, "POST / HTTP/1.1\r\n");
    for (const struct curl_slist *h = e->headers; h; h = h->next)
        if (h->data[strlen(h->data) - 1] != ':') /* libcurl omits headers without a value */
            tc_buf_printf(&t->head, "%s\r\n", h->data);
    tc_buf_printf(&t->head, "Content-Length: %zu\r\n\r\n", e->body.len);
    tc_buf_append_slice(&t->body, e->body);
    return t;
}

CURLcode __wrap_curl_easy_perform(CURL *curl) {
    struct easy *e = curl;
    struct transfer *t = transfer_new(e);
    struct suite *s = t->from->suite;
    uint64_t until_ns = s->now_ns + e->timeout_ns;
    e->status = 0;
    suite_after(s, suite_net_delay_ns(s), request_arrives, t);
    while (!t->responded && !t->refused && suite_park(t, until_ns)) {
    }
    if (!t->responded && !t->refused) {
        t->abandoned = true;
        return CURLE_OPERATION_TIMEDOUT;
    }
    CURLcode code = t->refused ? CURLE_COULDNT_CONNECT : CURLE_OK;
    e->status = t->status;
    time_t date_s = (time_t)t->date_s;
    struct tm tm;
    strftime(e->date, sizeof e->date, "%a, %d %b %Y %H:%M:%S GMT", gmtime_r(&date_s, &tm));
    if (t->responded)
        e->write((char *)t->response.data, 1, t->response.len, e->user);
    s->canary_ok_count += t->responded && t->status == 200;
    transfer_free(t);
    return code;
}
