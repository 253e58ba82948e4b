/* A single-threaded, closed-loop load generator. It keeps one signed request in flight on each
 * keep-alive connection, and prints one JSON line with the rate, latency percentiles in
 * microseconds, and its own CPU time.
 *
 * Usage: bench_load --host 127.0.0.1:8000[,HOST:PORT] --table T
 *                   --op put|get|get-eventual|query|mixed|transact-put|transact-get
 *                        |batch-put|batch-delete|select|select-literal
 *                   [--connections 64] [--seconds 5] [--keys 100000] [--bytes 900] [--sequential]
 *                   [--ranged] [--rate N] [--timeline FILE] [--stored] [--first N] [--tokens]
 *                   [--credentials ID:SECRET[:SESSION-TOKEN]] [--replay FILE]
 *
 *   --tokens    Give each write transaction a new ClientRequestToken, as the SDKs do.
 *   --ranged    The table has a sort key "sk" (N) and ten items per "pk"; query reads all ten.
 *   --rate      Send at most N requests per second over all connections. A send slot is dropped if
 *               every connection is waiting for a response.
 *   --timeline  Write one line per response: the wall clock time of the request in ms, the latency
 *               in us, and 1 if the status was 200 or else 0.
 *   --stored    With --sequential, write the keys in storage order, so that a large table fills as
 *               fast as a small one.
 *   --first     The number of the first key.
 *   --replay    Instead of --op, send the signed HTTP requests in this file in a cycle, starting
 *               with number --first. Each ends with a zero byte. An incomplete batch counts as an
 *               error, and the run ends only when every request has its response.
 *
 * For the batch operations, a key stands for 25 items, and a batch that leaves items unprocessed is
 * sent again.
 */
#include "order.h"
#include "request.h"

#include "base/assert.h"
#include "base/prng.h"

#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

enum {
    CONNECTIONS_MAX = 1024,
    HOSTS_MAX = 8,
    RESPONSE_BYTES_MAX = 32 * 1024 * 1024,
    RECEIVE_BYTES = 256 * 1024,
    REPLAYED_MAX = 65536,
    SAMPLES_MAX = 8 * 1024 * 1024,
};

struct connection {
    int fd;
    int host;
    uint64_t sent_ns;
    uint64_t sent_wall_ms;
    bool idle;  /* with --rate: waiting for a send slot */
    bool again; /* the batch for `key` was not processed completely */
    uint64_t key;
    struct tc_buf in;
};

static struct {
    char hosts[HOSTS_MAX][64];
    int host_count;
    const char *table;
    const char *op;
    const char *credentials;
    uint32_t connections;
    uint32_t seconds;
    uint32_t bytes;
    uint32_t actions; /* per transaction */
    uint64_t keys;
    uint64_t first;
    uint64_t rate; /* 0: unlimited */
    FILE *timeline;
    int sequential;
    int ranged;
    int stored;
    int tokens;
} opt = {.table = "bench",
         .op = "get",
         .credentials = "tercet:tercet-local-secret",
         .connections = 64,
         .seconds = 5,
         .bytes = 900,
         .keys = 100000,
         .actions = 2};

static struct connection connections[CONNECTIONS_MAX];
static uint32_t *samples_us;
static size_t sample_count, error_count;
static uint64_t next_key;
static char *replayed[REPLAYED_MAX];
static size_t replayed_count;

static uint64_t now_ns(void) {
    struct timespec t;
    clock_gettime(CLOCK_MONOTONIC, &t);
    return (uint64_t)t.tv_sec * 1000000000u + (uint64_t)t.tv_nsec;
}

static uint64_t wall_ms(void) {
    struct timespec t;
    clock_gettime(CLOCK_REALTIME, &t);
    return (uint64_t)t.tv_sec * 1000 + (uint64_t)t.tv_nsec / 1000000;
}

static enum request_op pick_op(struct tc_prng *p) {
    if (strcmp(opt.op, "put") == 0)
        return REQUEST_PUT;
    if (strcmp(opt.op, "get-eventual") == 0)
        return REQUEST_GET_EVENTUAL;
    if (strcmp(opt.op, "query") == 0)
        return REQUEST_QUERY;
    if (strcmp(opt.op, "transact-put") == 0)
        return REQUEST_TRANSACT_PUT;
    if (strcmp(opt.op, "select") == 0)
        return REQUEST_SELECT;
    if (strcmp(opt.op, "select-literal") == 0)
        return REQUEST_SELECT_LITERAL;
    if (strcmp(opt.op, "transact-get") == 0)
        return REQUEST_TRANSACT_GET;
    if (strcmp(opt.op, "batch-put") == 0)
        return REQUEST_BATCH_PUT;
    if (strcmp(opt.op, "batch-delete") == 0)
        return REQUEST_BATCH_DELETE;
    if (strcmp(opt.op, "mixed") == 0)
        return tc_prng_chance(p, 1, 2) ? REQUEST_PUT : REQUEST_GET;
    return REQUEST_GET;
}

static uint64_t *stored; /* with --stored: key numbers in storage order */

/* Tokens begin at the current time, so that a later run does not repeat them. */
static uint64_t next_token(void) {
    static uint64_t token;
    token = token ? token + 1 : wall_ms() * 1000000;
    return token;
}

static void send_request(struct connection *c, struct tc_slice request) {
    c->sent_ns = now_ns();
    c->sent_wall_ms = wall_ms();
    for (size_t at = 0; at < request.len;) {
        ssize_t n = send(c->fd, request.data + at, request.len - at, MSG_NOSIGNAL);
        if (n <= 0) {
            perror("bench_load: send");
            exit(1);
        }
        at += (size_t)n;
    }
}

static void send_next(struct connection *c, struct sigv4 *signer, struct tc_prng *p) {
    if (replayed_count > 0) {
        send_request(c, tc_slice_str(replayed[(opt.first + next_key++) % replayed_count]));
        return;
    }
    static struct tc_buf out;
    tc_buf_clear(&out);
    struct request_shape shape = {opt.hosts[c->host],
                                  opt.table,
                                  opt.bytes,
                                  opt.ranged,
                                  opt.actions,
                                  opt.keys,
                                  opt.tokens ? next_token() : 0,
                                  opt.credentials};
    if (!c->again) {
        if (opt.sequential && next_key == opt.keys)
            return;
        uint64_t key = opt.sequential ? next_key++ : tc_prng_below(p, opt.keys);
        c->key = opt.first + (stored ? stored[key] : key);
    }
    request_append(&out, signer, &shape, pick_op(p), c->key, (uint64_t)time(NULL));
    send_request(c, tc_buf_slice(&out));
}

/* Return the length of the complete response, or 0 if its headers have not all arrived. */
static size_t response_len(const struct tc_buf *in) {
    const char *text = (const char *)in->data;
    const char *end = memmem(text, in->len, "\r\n\r\n", 4);
    if (end == NULL)
        return 0;
    const char *at = memmem(text, (size_t)(end - text), "ontent-", 7);
    while (at && strncasecmp(at, "ontent-Length:", 14) != 0)
        at = memmem(at + 1, (size_t)(end - at - 1), "ontent-", 7);
    size_t body = at ? strtoul(at + 14, NULL, 10) : 0;
    return (size_t)(end - text) + 4 + body;
}

static bool has_unprocessed(const struct tc_buf *in) {
    const uint8_t *end = in->data + in->len;
    const uint8_t *name = memmem(in->data, in->len, "\"Unprocessed", 12);
    const uint8_t *value = name ? memchr(name, '{', (size_t)(end - name)) : NULL;
    return value && value + 1 < end && value[1] != '}';
}

static void finish(struct connection *c) {
    uint64_t us = (now_ns() - c->sent_ns) / 1000;
    bool ok = memcmp(c->in.data, "HTTP/1.1 200", 12) == 0;
    if (replayed_count > 0 && has_unprocessed(&c->in))
        ok = false;
    c->again = strncmp(opt.op, "batch-", 6) == 0 &&
               (memmem(c->in.data, c->in.len, "Request\":", 9) ||
                memmem(c->in.data, c->in.len, "ThroughputExceeded", 18));
    if (c->again) {
        tc_buf_clear(&c->in);
        return;
    }
    if (opt.timeline)
        fprintf(opt.timeline, "%llu %llu %d\n", (unsigned long long)c->sent_wall_ms,
                (unsigned long long)us, ok);
    if (!ok) {
        if (error_count++ == 0)
            fprintf(stderr, "first error: %.*s\n", (int)c->in.len, (const char *)c->in.data);
    } else if (sample_count < SAMPLES_MAX) {
        samples_us[sample_count++] = us > UINT32_MAX ? UINT32_MAX : (uint32_t)us;
    }
    tc_buf_clear(&c->in);
}

static bool receive(struct connection *c) {
    uint8_t *at = tc_buf_reserve(&c->in, RECEIVE_BYTES);
    ssize_t n = recv(c->fd, at, RECEIVE_BYTES, 0);
    if (n <= 0) {
        fprintf(stderr, "bench_load: the server closed a connection\n");
        exit(1);
    }
    c->in.len += (size_t)n;
    TC_ASSERT(c->in.len < RESPONSE_BYTES_MAX);
    size_t len = response_len(&c->in);
    if (len == 0 || c->in.len < len)
        return false;
    finish(c);
    return true;
}

static int dial(const char *host) {
    char ip[64];
    snprintf(ip, sizeof ip, "%s", host);
    char *colon = strchr(ip, ':');
    TC_ASSERT(colon != NULL);
    *colon = '\0';
    struct sockaddr_in to = {.sin_family = AF_INET,
                             .sin_port = htons((uint16_t)strtoul(colon + 1, NULL, 10))};
    inet_pton(AF_INET, ip, &to.sin_addr);
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0), one = 1;
    (void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &one, sizeof one);
    if (fd < 0 || connect(fd, (struct sockaddr *)&to, sizeof to) != 0) {
        perror("bench_load: connect");
        exit(1);
    }
    return fd;
}

static void parse_hosts(const char *list) {
    while (*list && opt.host_count < HOSTS_MAX) {
        size_t len = strcspn(list, ",");
        snprintf(opt.hosts[opt.host_count++], 64, "%.*s", (int)len, list);
        list += len + (list[len] == ',');
    }
}

static void read_replayed(const char *path) {
    FILE *file = fopen(path, "r");
    if (file == NULL) {
        perror(path);
        exit(2);
    }
    for (size_t size = 0; getdelim(&replayed[replayed_count], &size, '\0', file) > 0; size = 0) {
        replayed_count++;
        TC_ASSERT(replayed_count < REPLAYED_MAX);
    }
    fclose(file);
}

static bool parse_flag(const char *name) {
    if (strcmp(name, "--sequential") == 0)
        opt.sequential = 1;
    else if (strcmp(name, "--ranged") == 0)
        opt.ranged = 1;
    else if (strcmp(name, "--stored") == 0)
        opt.stored = 1;
    else if (strcmp(name, "--tokens") == 0)
        opt.tokens = 1;
    else
        return false;
    return true;
}

static void parse(int argc, char **argv) {
    for (int i = 1; i < argc; i++) {
        const char *name = argv[i];
        if (parse_flag(name) || i + 1 == argc)
            continue;
        const char *value = argv[++i];
        if (strcmp(name, "--host") == 0)
            parse_hosts(value);
        else if (strcmp(name, "--table") == 0)
            opt.table = value;
        else if (strcmp(name, "--op") == 0)
            opt.op = value;
        else if (strcmp(name, "--credentials") == 0)
            opt.credentials = value;
        else if (strcmp(name, "--connections") == 0)
            opt.connections = (uint32_t)strtoul(value, NULL, 10);
        else if (strcmp(name, "--seconds") == 0)
            opt.seconds = (uint32_t)strtoul(value, NULL, 10);
        else if (strcmp(name, "--bytes") == 0)
            opt.bytes = (uint32_t)strtoul(value, NULL, 10);
        else if (strcmp(name, "--actions") == 0)
            opt.actions = (uint32_t)strtoul(value, NULL, 10);
        else if (strcmp(name, "--keys") == 0)
            opt.keys = strtoull(value, NULL, 10);
        else if (strcmp(name, "--first") == 0)
            opt.first = strtoull(value, NULL, 10);
        else if (strcmp(name, "--rate") == 0)
            opt.rate = strtoull(value, NULL, 10);
        else if (strcmp(name, "--timeline") == 0)
            opt.timeline = fopen(value, "w");
        else if (strcmp(name, "--replay") == 0)
            read_replayed(value);
    }
    if (opt.host_count == 0 || opt.connections == 0 || opt.connections > CONNECTIONS_MAX) {
        fprintf(
            stderr,
            "usage: bench_load --host HOST:PORT[,..] --table T --op put|get|get-eventual|"
            "query|mixed|transact-put|transact-get|batch-put|batch-delete|select|"
            "select-literal [--actions N] [--connections N] [--seconds N] [--keys N] [--bytes N]"
            " [--sequential] [--stored] [--first N] [--ranged] [--tokens] [--rate N] "
            "[--timeline FILE] [--credentials ID:SECRET[:SESSION-TOKEN]] [--replay FILE]\n");
        exit(2);
    }
}

static int by_value(const void *a, const void *b) {
    uint32_t x = *(const uint32_t *)a, y = *(const uint32_t *)b;
    return (x > y) - (x < y);
}

static void print_result(double seconds) {
    struct rusage usage;
    getrusage(RUSAGE_SELF, &usage);
    double cpu = (double)(usage.ru_utime.tv_sec + usage.ru_stime.tv_sec) +
                 (double)(usage.ru_utime.tv_usec + usage.ru_stime.tv_usec) / 1e6;
    qsort(samples_us, sample_count, sizeof *samples_us, by_value);
    size_t n = sample_count ? sample_count : 1;
    printf("{\"op\":\"%s\",\"connections\":%u,\"seconds\":%.2f,\"requests\":%zu,\"errors\":%zu,"
           "\"rate\":%.0f,\"p50_us\":%u,\"p99_us\":%u,\"p999_us\":%u,\"client_us_per_op\":%.2f}\n",
           opt.op, opt.connections, seconds, sample_count, error_count,
           (double)sample_count / seconds, samples_us[n / 2], samples_us[n * 99 / 100],
           samples_us[n * 999 / 1000], cpu * 1e6 / (double)n);
}

/* With --rate: an idle connection sends one request per slot. Unused slots are dropped. */
static void send_due(struct sigv4 *signer, struct tc_prng *p, uint64_t *next_ns) {
    uint64_t slot_ns = 1000000000u / opt.rate;
    for (uint32_t i = 0; i < opt.connections && *next_ns <= now_ns(); i++) {
        if (!connections[i].idle)
            continue;
        connections[i].idle = false;
        send_next(&connections[i], signer, p);
        *next_ns += slot_ns;
    }
    if (*next_ns <= now_ns())
        *next_ns = now_ns() + slot_ns;
}

static bool is_running(uint64_t end_ns) {
    size_t responses = sample_count + error_count;
    if (replayed_count > 0 && responses < next_key)
        return true;
    return now_ns() < end_ns && (!opt.sequential || responses < opt.keys);
}

static void serve(int poll, struct sigv4 *signer, struct tc_prng *p) {
    uint64_t started = now_ns(), end = started + (uint64_t)opt.seconds * 1000000000u;
    uint64_t next_ns = started;
    while (is_running(end)) {
        struct epoll_event events[256];
        int n = epoll_wait(poll, events, 256, opt.rate ? 1 : 100);
        for (int i = 0; i < n; i++) {
            struct connection *c = events[i].data.ptr;
            if (!receive(c))
                continue;
            c->idle = opt.rate > 0 || now_ns() >= end;
            if (!c->idle)
                send_next(c, signer, p);
        }
        if (opt.rate && now_ns() < end)
            send_due(signer, p, &next_ns);
    }
    print_result((double)(now_ns() - started) / 1e9);
}

int main(int argc, char **argv) {
    parse(argc, argv);
    if (opt.stored)
        stored = order_stored(opt.first, opt.keys);
    samples_us = calloc(SAMPLES_MAX, sizeof *samples_us);
    TC_ASSERT(samples_us != NULL);
    struct sigv4 *signer = sigv4_new();
    struct tc_prng p = tc_prng(now_ns());
    int poll = epoll_create1(EPOLL_CLOEXEC);
    for (uint32_t i = 0; i < opt.connections; i++) {
        struct connection *c = &connections[i];
        c->host = (int)(i % (uint32_t)opt.host_count);
        c->fd = dial(opt.hosts[c->host]);
        struct epoll_event ev = {.events = EPOLLIN, .data.ptr = c};
        epoll_ctl(poll, EPOLL_CTL_ADD, c->fd, &ev);
        c->idle = opt.rate > 0;
        if (!c->idle)
            send_next(c, signer, &p);
    }
    serve(poll, signer, &p);
    if (opt.timeline)
        fclose(opt.timeline);
    sigv4_free(signer);
    return error_count > sample_count / 100 ? 1 : 0;
}
