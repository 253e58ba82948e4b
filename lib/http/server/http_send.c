#include "base/assert.h"
#include "http/server/http_private.h"

#include <sys/uio.h>
#include <time.h>

static const char *reason_phrase(unsigned status) {
    switch (status) {
    case 200:
        return "OK";
    case 304:
        return "Not Modified";
    case 400:
        return "Bad Request";
    case 401:
        return "Unauthorized";
    case 403:
        return "Forbidden";
    case 404:
        return "Not Found";
    case 405:
        return "Method Not Allowed";
    case 408:
        return "Request Timeout";
    case 413:
        return "Content Too Large";
    case 417:
        return "Expectation Failed";
    case 431:
        return "Request Header Fields Too Large";
    case 500:
        return "Internal Server Error";
    case 501:
        return "Not Implemented";
    case 503:
        return "Service Unavailable";
    case 505:
        return "HTTP Version Not Supported";
    default:
        return "Status";
    }
}

/* Clients correct their clocks by this header; it is rendered once per second and loop. */
static const char *format_date(struct http_loop *l) {
    const struct http_options *o = &l->server->options;
    struct timespec ts;
    struct tm tm;
    (void)clock_gettime(CLOCK_REALTIME_COARSE, &ts);
    time_t now_s = o->now_s ? (time_t)o->now_s(o->now_user) : ts.tv_sec;
    if (now_s != l->date_s) {
        l->date_s = now_s;
        (void)gmtime_r(&now_s, &tm);
        (void)strftime(l->date, sizeof l->date, "%a, %d %b %Y %H:%M:%S GMT", &tm);
    }
    return l->date;
}

static void render_head(struct http_request *r) {
    TC_ASSERT(r->status >= 200 && r->status <= 599);
    const char *connection = "";
    if (r->close_after)
        connection = "Connection: close\r\n";
    else if (r->parsed.minor_zero)
        connection = "Connection: keep-alive\r\n";
    tc_buf_printf(&r->out, "HTTP/1.1 %u %s\r\nDate: %s\r\n", r->status, reason_phrase(r->status),
                  format_date(r->loop));
    if (r->status != 304) /* there, it would be the length of the client's cached body */
        tc_buf_printf(&r->out, "Content-Length: %zu\r\n", r->answer.len);
    tc_buf_append_str(&r->out, connection);
    tc_buf_append_slice(&r->out, tc_buf_slice(&r->headers));
    tc_buf_append_str(&r->out, "\r\n");
    if (tc_slice_eq(r->parsed.method, TC_SLICE_LIT("HEAD")))
        tc_buf_clear(&r->answer);
}

static int add_iovec(struct iovec *iov, int count, struct tc_buf *b, size_t *skip) {
    size_t past = *skip < b->len ? *skip : b->len;
    *skip -= past;
    if (past == b->len)
        return count;
    iov[count] = (struct iovec){b->data + past, b->len - past};
    return count + 1;
}

/* Collect the responses that can be sent now, in request order. */
static int gather_responses(struct http_conn *c, struct iovec iov[HTTP__IOV_COUNT_MAX]) {
    size_t skip = c->sent_bytes;
    int count = 0;
    for (struct tc_list *n = c->queue.next; n != &c->queue; n = n->next) {
        struct http_request *r = TC_CONTAINER(n, struct http_request, link);
        if (!r->done || count + 2 > HTTP__IOV_COUNT_MAX)
            break;
        if (r->out.len == 0)
            render_head(r);
        count = add_iovec(iov, count, &r->out, &skip);
        count = add_iovec(iov, count, &r->answer, &skip);
        if (r->close_after)
            break;
    }
    return count;
}

/* Account for len sent bytes, and recycle the requests whose responses are complete. */
static void consume_sent_bytes(struct http_conn *c, size_t len) {
    c->sent_bytes += len;
    while (!tc_list_empty(&c->queue)) {
        struct http_request *r = TC_CONTAINER(c->queue.next, struct http_request, link);
        size_t total = r->out.len + r->answer.len;
        if (!r->done || r->out.len == 0 || c->sent_bytes < total)
            return;
        c->sent_bytes -= total;
        tc_list_remove(&c->stalled);
        if (r->close_after)
            c->state = HTTP__LINGER;
        http__request_recycle(r);
    }
}

/* Send 100 Continue if it is due. The socket is idle, so a partial write means that it is
 * broken. */
static bool send_continue(struct http_conn *c) {
    static const char text[] = "HTTP/1.1 100 Continue\r\n\r\n";
    if (tc_list_empty(&c->queue))
        return true;
    struct http_request *r = TC_CONTAINER(c->queue.next, struct http_request, link);
    if (!r->continue_due || r != c->current)
        return true;
    struct iovec iov = {(char *)(uintptr_t)text, sizeof text - 1};
    size_t len = 0;
    r->continue_due = false;
    return http__io_write(c, &iov, 1, &len) == HTTP__IO_OK && len == iov.iov_len;
}

/* Shorten the vector to len_max bytes, and return its new count. */
static int clip_iovec(struct iovec *iov, int count, size_t len_max) {
    for (int i = 0; i < count; i++) {
        if (iov[i].iov_len >= len_max) {
            iov[i].iov_len = len_max;
            return i + 1;
        }
        len_max -= iov[i].iov_len;
    }
    return count;
}

/* A draining server has no budget, because this may be the connection's last iteration. */
bool http__send(struct http_conn *c) {
    const bool draining = atomic_load_explicit(&c->loop->server->draining, memory_order_relaxed);
    size_t sent_bytes = 0;
    c->has_more = false;
    while (!c->blocked) {
        struct iovec iov[HTTP__IOV_COUNT_MAX];
        int count = gather_responses(c, iov);
        if (count == 0)
            return send_continue(c);
        c->has_more = !draining && sent_bytes >= HTTP__WRITE_BUDGET_BYTES;
        if (c->has_more)
            return true;
        size_t len = 0;
        count = clip_iovec(iov, count, HTTP__WRITE_BUDGET_BYTES);
        enum http__io io = http__io_write(c, iov, count, &len);
        if (io == HTTP__IO_AGAIN) {
            c->blocked = true;
            return true;
        }
        if (io != HTTP__IO_OK)
            return false;
        /* Progress restarts the write timeout. */
        if (c->timer_kind == HTTP__TIMER_WRITE)
            c->timer_kind = HTTP__TIMER_NONE;
        consume_sent_bytes(c, len);
        sent_bytes += len;
        if (c->state == HTTP__LINGER)
            return true;
    }
    return true;
}
