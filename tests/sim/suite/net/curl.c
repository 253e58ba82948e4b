/* The part of libcurl that the canary and tercet-trigger use; the linker redirects their calls here
 * (--wrap). Requests go over the simulated network to a router (http.c) or to a server outside the
 * cluster. A cut link or a router's death causes a timeout, and a router that is not listening a
 * connection error. */
#define CURL_DISABLE_TYPECHECK

#include "sim/suite/net/curl.h"
#include "sim/suite/net/wire.h"
#include "sim/suite/suite.h"

#include "base/assert.h"
#include "base/minmax.h"

#include <curl/curl.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <time.h>

CURLcode __wrap_curl_global_init(long flags);
void __wrap_curl_global_cleanup(void);
CURL *__wrap_curl_easy_init(void);
void __wrap_curl_easy_reset(CURL *curl);
CURLcode __wrap_curl_easy_setopt(CURL *curl, CURLoption option, ...);
CURLcode __wrap_curl_easy_perform(CURL *curl);
CURLcode __wrap_curl_easy_getinfo(CURL *curl, CURLINFO info, ...);
CURLHcode __wrap_curl_easy_header(CURL *curl, const char *name, size_t index, unsigned origin,
                                  int request, struct curl_header **ret_header);
void __wrap_curl_easy_cleanup(CURL *curl);
CURLM *__wrap_curl_multi_init(void);
CURLMcode __wrap_curl_multi_cleanup(CURLM *multi);
CURLMcode __wrap_curl_multi_setopt(CURLM *multi, CURLMoption option, ...);
CURLMcode __wrap_curl_multi_add_handle(CURLM *multi, CURL *curl);
CURLMcode __wrap_curl_multi_remove_handle(CURLM *multi, CURL *curl);
CURLMcode __wrap_curl_multi_perform(CURLM *multi, int *ret_running);
CURLMsg *__wrap_curl_multi_info_read(CURLM *multi, int *ret_left);
CURLMcode __wrap_curl_multi_poll(CURLM *multi, struct curl_waitfd *fds, unsigned count,
                                 int timeout_ms, const int *ready);
CURLMcode __wrap_curl_multi_wakeup(CURLM *multi);

struct multi {
    struct tc_list running; /* struct easy */
    bool woken;
    CURLMsg message;
};

struct easy {
    struct tc_list link;
    struct transfer *transfer; /* NULL unless a request is in flight */
    uint64_t until_ns;
    void *private;
    uint32_t port;
    char path[64];
    uint64_t timeout_ns;
    curl_write_callback write;
    void *user;
    const struct curl_slist *headers;
    struct tc_slice body; /* without one, the request is a GET */
    long status;
    char date[40];
    struct curl_header date_header;
};

/* A request in flight. Its sender may die or time out before the response arrives. */
struct transfer {
    struct suite_proc *from, *to; /* `to` is NULL outside the cluster */
    uint32_t port;
    const void *waiter; /* the address on which the sender parks */
    uint64_t incarnation;
    bool abandoned;
    bool done;
    CURLcode code;
    struct tc_buf head, body, response;
    long status;
    uint64_t date_s;
};

static outside_server_fn outside_server;

void suite_curl_serve_outside(outside_server_fn serve) {
    outside_server = serve;
}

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

void __wrap_curl_easy_reset(CURL *curl) {
    struct easy *e = curl;
    TC_ASSERT(e->transfer == NULL);
    *e = (struct easy){0};
}

void __wrap_curl_easy_cleanup(CURL *curl) {
    free(curl);
}

/* http://127.0.0.1:PORT/PATH */
static void set_url(struct easy *e, const char *url) {
    const char *colon = strrchr(url, ':');
    char *path;
    TC_ASSERT(colon != NULL);
    e->port = (uint32_t)strtoul(colon + 1, &path, 10);
    snprintf(e->path, sizeof e->path, "%s", path[0] ? path : "/");
}

static void set_option(struct easy *e, CURLoption option, va_list args) {
    switch ((int)option) {
    case CURLOPT_URL:
        set_url(e, va_arg(args, const char *));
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
    case CURLOPT_PRIVATE:
        e->private = va_arg(args, void *);
        break;
    case CURLOPT_HTTPHEADER:
        e->headers = va_arg(args, const struct curl_slist *);
        break;
    case CURLOPT_POSTFIELDS:
        e->body.data = va_arg(args, const uint8_t *);
        break;
    case CURLOPT_POSTFIELDSIZE_LARGE:
        e->body.len = (size_t)va_arg(args, curl_off_t);
        break;
    case CURLOPT_PROXY: /* irrelevant in the simulation */
    case CURLOPT_ACCEPT_ENCODING:
    case CURLOPT_DNS_CACHE_TIMEOUT:
    case CURLOPT_ERRORBUFFER:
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
    TC_ASSERT(info == CURLINFO_RESPONSE_CODE || info == CURLINFO_PRIVATE ||
              info == CURLINFO_SIZE_UPLOAD_T || info == CURLINFO_REQUEST_SIZE ||
              info == CURLINFO_RETRY_AFTER);
    va_start(args, info);
    if (info == CURLINFO_RESPONSE_CODE)
        *va_arg(args, long *) = e->status;
    else if (info == CURLINFO_PRIVATE)
        *va_arg(args, void **) = e->private;
    else if (info == CURLINFO_REQUEST_SIZE)
        *va_arg(args, long *) = (long)e->body.len;
    else
        *va_arg(args, curl_off_t *) = info == CURLINFO_RETRY_AFTER ? 0 : (curl_off_t)e->body.len;
    va_end(args);
    return CURLE_OK;
}

CURLHcode __wrap_curl_easy_header(CURL *curl, const char *name, size_t index, unsigned origin,
                                  int request, struct curl_header **ret_header) {
    static char DATE[] = "Date";
    struct easy *e = curl;
    TC_ASSERT(index == 0 && origin == CURLH_HEADER && request == -1);
    e->date_header = (struct curl_header){.name = DATE, .value = e->date, .amount = 1};
    *ret_header = &e->date_header;
    return strcmp(name, DATE) == 0 && e->date[0] ? CURLHE_OK : CURLHE_MISSING;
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
    t->done = true;
    if (t->abandoned || !t->from->alive || t->from->incarnation != t->incarnation)
        transfer_free(t);
    else
        suite_wake(t->from, t->waiter, /* all= */ true);
}

static void on_response(void *user, const struct suite_response *a) {
    struct transfer *t = user;
    if (!suite_net_open(t->from->suite, t->to->id, t->from->id))
        return; /* the sender will time out */
    t->status = (long)a->status;
    t->date_s = a->date_s;
    tc_buf_append_slice(&t->response, a->body);
    wake_sender(t);
}

static void request_arrives(struct suite *s, void *arg) {
    struct transfer *t = arg;
    if (!suite_net_open(s, t->from->id, t->to->id))
        return;
    if (suite_http_request(t->to, tc_buf_slice(&t->head), tc_buf_slice(&t->body), NULL, on_response,
                           t))
        return;
    t->code = CURLE_COULDNT_CONNECT;
    wake_sender(t);
}

static void outside_response_arrives(struct suite *s, void *arg) {
    (void)s;
    wake_sender(arg);
}

static void outside_request_arrives(struct suite *s, void *arg) {
    struct transfer *t = arg;
    const struct outside_request r = {t->port, tc_buf_slice(&t->head), tc_buf_slice(&t->body)};
    const unsigned status = outside_server(&r, &t->response);
    if (status == OUTSIDE_NO_RESPONSE)
        return;
    if (status == OUTSIDE_RESET)
        t->code = CURLE_RECV_ERROR;
    else
        t->status = status;
    suite_after(s, suite_net_delay_ns(s), outside_response_arrives, t);
}

static bool sets_host(const struct easy *e) {
    const struct curl_slist *h = e->headers;
    while (h && strncasecmp(h->data, "Host:", strlen("Host:")) != 0)
        h = h->next;
    return h != NULL;
}

static struct transfer *transfer_new(const struct easy *e) {
    struct transfer *t = calloc(1, sizeof *t);
    TC_ASSERT(t != NULL);
    t->from = suite_proc_self();
    t->incarnation = t->from->incarnation;
    t->port = e->port;
    if (e->port < OUTSIDE_PORT_BASE) {
        TC_ASSERT(e->port - HTTP_PORT_BASE < t->from->suite->proc_count);
        t->to = &t->from->suite->procs[e->port - HTTP_PORT_BASE];
    }
    tc_buf_printf(&t->head, "%s %s HTTP/1.1\r\n", e->body.data ? "POST" : "GET", e->path);
    if (!sets_host(e))
        tc_buf_printf(&t->head, "Host: 127.0.0.1:%u\r\n", e->port);
    for (const struct curl_slist *h = e->headers; h; h = h->next)
        if (h->data[strlen(h->data) - 1] != ':') /* libcurl omits headers without a value */
            tc_buf_printf(&t->head, "%s\r\n", h->data);
    tc_buf_printf(&t->head, "Content-Length: %zu\r\n\r\n", e->body.len);
    tc_buf_append_slice(&t->body, e->body);
    return t;
}

static void start_request(struct easy *e, const void *waiter) {
    struct suite *s = suite_current;
    struct transfer *t = transfer_new(e);
    t->waiter = waiter;
    e->transfer = t;
    e->until_ns = s->now_ns + e->timeout_ns;
    e->status = 0;
    suite_after(s, suite_net_delay_ns(s), t->to ? request_arrives : outside_request_arrives, t);
}

/* Pass on the response, or abandon the request if it has none. */
static CURLcode end_request(struct easy *e) {
    struct transfer *t = e->transfer;
    e->transfer = NULL;
    if (!t->done) {
        t->abandoned = true;
        return CURLE_OPERATION_TIMEDOUT;
    }
    CURLcode code = t->code;
    e->status = t->status;
    time_t date_s = (time_t)t->date_s;
    struct tm tm;
    strftime(e->date, sizeof e->date, "%a, %d %b %Y %H:%M:%S GMT", gmtime_r(&date_s, &tm));
    if (code == CURLE_OK && t->response.len > 0 &&
        e->write((char *)t->response.data, 1, t->response.len, e->user) != t->response.len)
        code = CURLE_WRITE_ERROR;
    transfer_free(t);
    return code;
}

CURLcode __wrap_curl_easy_perform(CURL *curl) {
    struct easy *e = curl;
    start_request(e, e);
    while (!e->transfer->done && suite_park(e, e->until_ns)) {
    }
    const CURLcode code = end_request(e);
    suite_current->canary_ok_count += e->status == 200 && e->body.data != NULL;
    return code;
}

/* ---- concurrent requests */

CURLM *__wrap_curl_multi_init(void) {
    struct multi *m = calloc(1, sizeof *m);
    TC_ASSERT(m != NULL);
    tc_list_init(&m->running);
    return m;
}

CURLMcode __wrap_curl_multi_cleanup(CURLM *multi) {
    struct multi *m = multi;
    TC_ASSERT(tc_list_empty(&m->running));
    free(m);
    return CURLM_OK;
}

CURLMcode __wrap_curl_multi_setopt(CURLM *multi, CURLMoption option, ...) {
    TC_ASSERT(multi != NULL && option == CURLMOPT_MAXCONNECTS); /* connections are not simulated */
    return CURLM_OK;
}

CURLMcode __wrap_curl_multi_add_handle(CURLM *multi, CURL *curl) {
    struct multi *m = multi;
    struct easy *e = curl;
    start_request(e, m);
    tc_list_push_back(&m->running, &e->link);
    return CURLM_OK;
}

CURLMcode __wrap_curl_multi_remove_handle(CURLM *multi, CURL *curl) {
    struct easy *e = curl;
    if (e->transfer) {
        TC_ASSERT(e->transfer->waiter == multi);
        tc_list_remove(&e->link);
        (void)end_request(e);
    }
    return CURLM_OK;
}

CURLMcode __wrap_curl_multi_perform(CURLM *multi, int *ret_running) {
    const struct multi *m = multi;
    *ret_running = !tc_list_empty(&m->running);
    return CURLM_OK;
}

static uint64_t due_ns(const struct easy *e) {
    return e->transfer->done ? 0 : e->until_ns;
}

CURLMsg *__wrap_curl_multi_info_read(CURLM *multi, int *ret_left) {
    struct multi *m = multi;
    *ret_left = 0;
    for (struct tc_list *l = m->running.next; l != &m->running; l = l->next) {
        struct easy *e = TC_CONTAINER(l, struct easy, link);
        if (due_ns(e) > suite_current->now_ns)
            continue;
        tc_list_remove(l);
        m->message =
            (CURLMsg){.msg = CURLMSG_DONE, .easy_handle = e, .data.result = end_request(e)};
        return &m->message;
    }
    return NULL;
}

CURLMcode __wrap_curl_multi_poll(CURLM *multi, struct curl_waitfd *fds, unsigned count,
                                 int timeout_ms, const int *ready) {
    struct multi *m = multi;
    uint64_t until_ns = suite_current->now_ns + (uint64_t)timeout_ms * SUITE_MS;
    TC_ASSERT(fds == NULL && count == 0 && ready == NULL);
    for (struct tc_list *l = m->running.next; l != &m->running; l = l->next)
        until_ns = min_u64(until_ns, due_ns(TC_CONTAINER(l, struct easy, link)));
    if (!m->woken)
        (void)suite_park(m, until_ns);
    m->woken = false;
    return CURLM_OK;
}

CURLMcode __wrap_curl_multi_wakeup(CURLM *multi) {
    struct multi *m = multi;
    m->woken = true;
    suite_wake(suite_proc_self(), m, /* all= */ true);
    return CURLM_OK;
}
