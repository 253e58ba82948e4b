#include "canned.h"

#include "base/assert.h"

#include <arpa/inet.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

static size_t body_length(const struct tc_buf *head) {
    const char *at = strcasestr((const char *)head->data, "\r\ncontent-length:");
    return at ? strtoul(at + 17, NULL, 10) : 0;
}

/* Read one request with its body, NUL-terminated. Return false if the connection has closed. */
static bool read_request(int fd, struct tc_buf *to) {
    char bytes[4096];
    size_t whole = SIZE_MAX;
    while (to->len < whole) {
        size_t rest = whole == SIZE_MAX ? 1 : whole - to->len;
        ssize_t n = recv(fd, bytes, rest < sizeof bytes ? rest : sizeof bytes, 0);
        if (n <= 0)
            return false;
        tc_buf_append(to, bytes, (size_t)n);
        if (whole != SIZE_MAX || to->len < 4 || memcmp(to->data + to->len - 4, "\r\n\r\n", 4) != 0)
            continue;
        tc_buf_append_u8(to, 0);
        to->len--;
        whole = to->len + body_length(to);
    }
    tc_buf_append_u8(to, 0);
    return true;
}

static void serve_connection(struct canned *c, int fd) {
    while (c->request_count < c->answer_count) {
        struct tc_buf request = {0};
        if (!read_request(fd, &request)) {
            tc_buf_deinit(&request);
            return;
        }
        const struct canned_answer *a = &c->answers[c->request_count];
        c->requests[c->request_count++] = request;
        if (a->way != CANNED_NO_RESPONSE)
            TC_ASSERT(send(fd, a->text, strlen(a->text), MSG_NOSIGNAL) > 0);
        if (a->way != CANNED_KEEP_OPEN)
            return;
    }
}

static void *run_server(void *user) {
    struct canned *c = user;
    for (;;) {
        int fd = accept(c->listener, NULL, NULL);
        if (fd < 0)
            return NULL; /* canned_stop */
        c->connection_count++;
        serve_connection(c, fd);
        (void)close(fd);
    }
}

void canned_open(struct canned *c) {
    struct sockaddr_in at = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t len = sizeof at;
    c->listener = socket(AF_INET, SOCK_STREAM, 0);
    TC_ASSERT(c->listener >= 0 && bind(c->listener, (struct sockaddr *)&at, len) == 0);
    TC_ASSERT(listen(c->listener, 8) == 0);
    TC_ASSERT(getsockname(c->listener, (struct sockaddr *)&at, &len) == 0);
    c->port = ntohs(at.sin_port);
}

void canned_start(struct canned *c) {
    TC_ASSERT(pthread_create(&c->thread, NULL, run_server, c) == 0);
}

void canned_reply(struct canned *c, enum canned_way way, const char *status, const char *head,
                  const char *body) {
    TC_ASSERT(c->text_count < CANNED_MAX);
    char *text = c->texts[c->text_count++];
    int n = snprintf(text, sizeof c->texts[0], "HTTP/1.1 %s\r\nContent-Length: %zu\r\n%s\r\n%s",
                     status, strlen(body), head, body);
    TC_ASSERT(n > 0 && (size_t)n < sizeof c->texts[0]);
    c->answers[c->answer_count++] = (struct canned_answer){.way = way, .text = text};
}

void canned_stop(struct canned *c) {
    (void)shutdown(c->listener, SHUT_RDWR);
    (void)pthread_join(c->thread, NULL);
    (void)close(c->listener);
}

void canned_free(struct canned *c) {
    for (size_t i = 0; i < c->request_count; i++)
        tc_buf_deinit(&c->requests[i]);
}
