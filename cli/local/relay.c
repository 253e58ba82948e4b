#include "relay.h"

#include "base/alloc.h"
#include "base/minmax.h"
#include "env/posix/millis.h"
#include "process.h"

#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdio.h>
#include <unistd.h>

enum {
    CONNECTIONS_MAX = 64,
    READ_BYTES = 64 << 10,
    QUEUE_BYTES_MAX = 8 << 20, /* for each direction of a connection */
    IDLE_MS = 500,             /* until a change reaches connections without traffic */
    POLLED = LAYOUT_REGIONS_MAX + 2 * CONNECTIONS_MAX,
};

struct chunk {
    struct chunk *next;
    uint64_t read_ms;
    size_t len, sent;
    uint8_t data[];
};

/* A socket, with the bytes that were read from it and not yet written to the other one. */
struct side {
    int fd;
    struct chunk *first, *last;
    size_t queued_bytes;
    bool has_ended;
};

struct connection {
    bool is_open;
    bool has_lost_bytes;
    size_t to;
    struct side sides[2];
};

struct relay {
    const struct layout *layout;
    struct relay_link links[LAYOUT_REGIONS_MAX];
    struct connection connections[CONNECTIONS_MAX];
    struct pollfd polled[POLLED]; /* the listeners, and then both sides of each connection */
};

/* ---- the file of links */

static int open_links(const struct layout *l, int flags) {
    char path[LAYOUT_PATH_BYTES_MAX + 64];
    snprintf(path, sizeof path, "%s/%s", l->data, layout_relay.node);
    return open(path, flags | O_CLOEXEC, 0644);
}

static struct relay_link read_link(int fd, size_t to) {
    struct relay_link link;
    bool found = pread(fd, &link, sizeof link, (off_t)(to * sizeof link)) == sizeof link;
    return found && link.state < RELAY_STATES ? link : (struct relay_link){0};
}

struct relay_link relay_get_link(const struct layout *l, size_t to) {
    int fd = open_links(l, O_RDONLY);
    if (fd < 0)
        return (struct relay_link){0};
    struct relay_link link = read_link(fd, to);
    close(fd);
    return link;
}

bool relay_set_link(const struct layout *l, size_t to, struct relay_link link) {
    int fd = open_links(l, O_WRONLY | O_CREAT);
    bool done = fd >= 0 && pwrite(fd, &link, sizeof link, (off_t)(to * sizeof link)) == sizeof link;
    if (!done)
        fprintf(stderr, "tercet local: cannot write %s/%s: %s\n", l->data, layout_relay.node,
                strerrordesc_np(errno));
    if (fd >= 0)
        close(fd);
    return done;
}

/* ---- connections */

static void drop_first(struct side *s) {
    struct chunk *first = s->first;
    s->first = first->next;
    s->queued_bytes -= sizeof *first + first->len;
    free(first);
}

static void close_connection(struct connection *c) {
    for (size_t i = 0; i < 2; i++) {
        while (c->sides[i].first)
            drop_first(&c->sides[i]);
        close(c->sides[i].fd);
    }
    c->is_open = false;
}

static void accept_connection(struct relay *r, size_t to) {
    int from = accept4(r->polled[to].fd, NULL, NULL, SOCK_CLOEXEC), on = 1;
    if (from < 0)
        return;
    size_t at = 0;
    while (at < CONNECTIONS_MAX && r->connections[at].is_open)
        at++;
    int target = at < CONNECTIONS_MAX && r->links[to].state != RELAY_CUT
                     ? process_connect(layout_region_port(r->layout, to))
                     : -1;
    if (target < 0) {
        close(from);
        return;
    }
    (void)setsockopt(from, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    (void)setsockopt(target, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    r->connections[at] =
        (struct connection){.is_open = true, .to = to, .sides = {{.fd = from}, {.fd = target}}};
}

static void receive(struct side *s, uint64_t now_ms) {
    uint8_t data[READ_BYTES];
    ssize_t len = recv(s->fd, data, sizeof data, MSG_DONTWAIT);
    if (len <= 0) {
        s->has_ended = len == 0 || errno != EAGAIN;
        return;
    }
    struct chunk *chunk = tc_malloc(sizeof *chunk + (size_t)len);
    *chunk = (struct chunk){.read_ms = now_ms, .len = (size_t)len};
    memcpy(chunk->data, data, chunk->len);
    *(s->first ? &s->last->next : &s->first) = chunk;
    s->last = chunk;
    s->queued_bytes += sizeof *chunk + chunk->len;
}

/* Each direction adds half of the round trip. */
static uint64_t due_ms(const struct connection *c, size_t side, struct relay_link link) {
    const struct chunk *first = c->sides[side].first;
    return first ? first->read_ms + (link.round_trip_ms + side) / 2 : UINT64_MAX;
}

/* Pass on what is due from one side. Returns false if the connection has ended. */
static bool deliver(struct connection *c, size_t side, struct relay_link link, uint64_t now_ms) {
    struct side *s = &c->sides[side];
    while (s->first && link.state == RELAY_DROPPING) {
        drop_first(s);
        c->has_lost_bytes = true;
    }
    while (s->first && due_ms(c, side, link) <= now_ms) {
        struct chunk *chunk = s->first;
        ssize_t sent = send(c->sides[1 - side].fd, chunk->data + chunk->sent,
                            chunk->len - chunk->sent, MSG_DONTWAIT | MSG_NOSIGNAL);
        if (sent < 0)
            return errno == EAGAIN;
        chunk->sent += (size_t)sent;
        if (chunk->sent == chunk->len)
            drop_first(s);
    }
    return s->first || !s->has_ended;
}

static void serve(struct connection *c, struct relay_link link, const struct pollfd polled[2]) {
    uint64_t now_ms = posix_mono_ms();
    bool lives = link.state == RELAY_DROPPING || (link.state == RELAY_UP && !c->has_lost_bytes);
    for (size_t i = 0; i < 2 && lives; i++) {
        if (polled[i].revents && (polled[i].events & POLLIN))
            receive(&c->sides[i], now_ms);
        lives = deliver(c, i, link, now_ms);
    }
    if (!lives)
        close_connection(c);
}

static void wait_for_work(struct relay *r) {
    uint64_t now_ms = posix_mono_ms(), wait_ms = IDLE_MS;
    for (size_t i = 0; i < POLLED - LAYOUT_REGIONS_MAX; i++) {
        const struct connection *c = &r->connections[i / 2];
        const struct side *s = &c->sides[i % 2];
        uint64_t write_ms = due_ms(c, 1 - i % 2, r->links[c->to]);
        bool reads = c->is_open && !s->has_ended && s->queued_bytes < QUEUE_BYTES_MAX;
        short events = (short)((reads ? POLLIN : 0) | (write_ms <= now_ms ? POLLOUT : 0));
        r->polled[LAYOUT_REGIONS_MAX + i] =
            (struct pollfd){.fd = events ? s->fd : -1, .events = events};
        if (write_ms > now_ms)
            wait_ms = min_u64(wait_ms, write_ms - now_ms);
    }
    (void)poll(r->polled, POLLED, (int)wait_ms);
}

static int listen_on(uint16_t port) {
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0), on = 1;
    const struct sockaddr_in at = {
        .sin_family = AF_INET, .sin_port = htons(port), .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    if (fd >= 0 && setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) == 0 &&
        bind(fd, (const struct sockaddr *)&at, sizeof at) == 0 && listen(fd, CONNECTIONS_MAX) == 0)
        return fd;
    fprintf(stderr, "tercet local: cannot listen on port %u: %s\n", port, strerrordesc_np(errno));
    if (fd >= 0)
        close(fd);
    return -1;
}

int relay_run(const struct layout *l, const char *links_path) {
    struct relay r = {.layout = l};
    for (size_t to = 0; to < LAYOUT_REGIONS_MAX; to++) {
        bool exists = to < l->regions.count;
        r.polled[to] = (struct pollfd){.fd = exists ? listen_on(layout_relay_port(l, to)) : -1,
                                       .events = POLLIN};
        if (exists && r.polled[to].fd < 0)
            return 1;
    }
    int links = open(links_path, O_RDONLY | O_CREAT | O_CLOEXEC, 0644);
    if (links < 0) {
        fprintf(stderr, "tercet local: cannot open %s: %s\n", links_path, strerrordesc_np(errno));
        return 1;
    }
    for (;;) {
        wait_for_work(&r);
        for (size_t to = 0; to < l->regions.count; to++) {
            r.links[to] = read_link(links, to);
            if (r.polled[to].revents)
                accept_connection(&r, to);
        }
        for (size_t i = 0; i < CONNECTIONS_MAX; i++)
            if (r.connections[i].is_open)
                serve(&r.connections[i], r.links[r.connections[i].to],
                      &r.polled[LAYOUT_REGIONS_MAX + 2 * i]);
    }
}
