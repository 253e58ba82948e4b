/* A load generator for etcd, which does not implement the DynamoDB API. It keeps OUTSTANDING puts
 * in flight on one gRPC connection; each put writes BYTES bytes to one of KEYS keys. Prints one
 * JSON line with the same fields as bench_load.
 *
 * Usage: bench_etcd HOST:PORT OUTSTANDING SECONDS KEYS BYTES */
#include "base/assert.h"
#include "base/buf.h"
#include "base/prng.h"
#include "rpc/unary.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <time.h>

enum {
    OUTSTANDING_MAX = RPC_UNARY_CALLS_MAX / 2, /* a call counts until its callback has returned */
    SAMPLES_MAX = 8 * 1024 * 1024,
    DEADLINE_MS = 10000,
    CONNECT_TRIES = 20,
};

struct bench;

struct put {
    struct bench *bench;
    uint64_t sent_ns;
    struct tc_buf message;
};

struct bench {
    struct rpc *rpc;
    const char *target;
    uint64_t keys, end_ns;
    size_t bytes;
    struct put puts[OUTSTANDING_MAX];
    pthread_mutex_t lock; /* protects the fields below */
    pthread_cond_t ended;
    struct tc_prng prng;
    uint64_t outstanding;
    uint32_t *samples_us;
    size_t sample_count, error_count;
};

static uint64_t now_ns(void) {
    struct timespec t;
    clock_gettime(CLOCK_MONOTONIC, &t);
    return (uint64_t)t.tv_sec * 1000000000u + (uint64_t)t.tv_nsec;
}

/* Append the tag and length of a length-delimited protobuf field, and room for its bytes. */
static uint8_t *append_field(struct tc_buf *out, uint8_t number, size_t len) {
    *tc_buf_extend(out, 1) = (uint8_t)(number << 3 | 2);
    size_t left = len;
    for (; left >= 0x80; left >>= 7)
        *tc_buf_extend(out, 1) = (uint8_t)(left | 0x80);
    *tc_buf_extend(out, 1) = (uint8_t)left;
    return tc_buf_extend(out, len);
}

/* etcdserverpb.PutRequest: key = 1, value = 2. */
static void make_message(struct tc_buf *out, uint64_t key, size_t bytes) {
    char name[32];
    int len = snprintf(name, sizeof name, "user%012llu", (unsigned long long)key);
    tc_buf_clear(out);
    memcpy(append_field(out, 1, (size_t)len), name, (size_t)len);
    uint8_t *value = append_field(out, 2, bytes);
    for (size_t i = 0; i < bytes; i++)
        value[i] = (uint8_t)('a' + (key * 31 + i * 7) % 26);
}

static void on_reply(void *user, const struct rpc_reply *reply);

static void send_put(struct put *p) {
    struct bench *b = p->bench;
    pthread_mutex_lock(&b->lock);
    uint64_t key = tc_prng_below(&b->prng, b->keys);
    pthread_mutex_unlock(&b->lock);
    make_message(&p->message, key, b->bytes);
    p->sent_ns = now_ns();
    tc_err err = rpc_unary(b->rpc, b->target, "/etcdserverpb.KV/Put", tc_buf_slice(&p->message),
                           DEADLINE_MS, on_reply, p);
    TC_ASSERT(err == TC_OK);
}

/* err is meaningful only for Tercet daemons. An etcd response is valid if it has a header. */
static void on_reply(void *user, const struct rpc_reply *reply) {
    struct put *p = user;
    struct bench *b = p->bench;
    uint64_t now = now_ns(), us = (now - p->sent_ns) / 1000;
    bool ok = reply->from_peer && reply->payload.len > 0, more = ok && now < b->end_ns;
    pthread_mutex_lock(&b->lock);
    if (!ok)
        b->error_count++;
    else if (b->sample_count < SAMPLES_MAX)
        b->samples_us[b->sample_count++] = us > UINT32_MAX ? UINT32_MAX : (uint32_t)us;
    if (!more && --b->outstanding == 0)
        pthread_cond_signal(&b->ended);
    pthread_mutex_unlock(&b->lock);
    if (more)
        send_put(p);
}

/* Send one put before the clock starts, so that connecting is not measured. A busy machine needs
 * several attempts. Return false if etcd does not respond. */
static bool connected(struct bench *b) {
    struct tc_buf put = {0}, answer = {0};
    make_message(&put, 0, b->bytes);
    for (int i = 0; i < CONNECT_TRIES && answer.len == 0; i++) {
        tc_err err = rpc_unary_wait(b->rpc, b->target, "/etcdserverpb.KV/Put", tc_buf_slice(&put),
                                    DEADLINE_MS, &answer);
        (void)err; /* as in on_reply */
    }
    bool ok = answer.len > 0;
    tc_buf_deinit(&put);
    tc_buf_deinit(&answer);
    return ok;
}

static int by_value(const void *a, const void *b) {
    uint32_t x = *(const uint32_t *)a, y = *(const uint32_t *)b;
    return (x > y) - (x < y);
}

static void print_result(struct bench *b, uint64_t outstanding, double seconds) {
    struct rusage u;
    getrusage(RUSAGE_SELF, &u);
    double cpu_us = (double)(u.ru_utime.tv_sec + u.ru_stime.tv_sec) * 1e6 +
                    (double)(u.ru_utime.tv_usec + u.ru_stime.tv_usec);
    qsort(b->samples_us, b->sample_count, sizeof *b->samples_us, by_value);
    size_t n = b->sample_count ? b->sample_count : 1;
    printf("{\"op\":\"etcd put\",\"connections\":%llu,\"seconds\":%.2f,\"requests\":%zu,"
           "\"errors\":%zu,\"rate\":%.0f,\"p50_us\":%u,\"p99_us\":%u,\"client_us_per_op\":%.2f}\n",
           (unsigned long long)outstanding, seconds, b->sample_count, b->error_count,
           (double)b->sample_count / seconds, b->samples_us[n / 2], b->samples_us[n * 99 / 100],
           cpu_us / (double)n);
}

static void run(struct bench *b, uint64_t outstanding, uint64_t seconds) {
    uint64_t started_ns = now_ns();
    b->end_ns = started_ns + seconds * 1000000000u;
    b->outstanding = outstanding;
    for (uint64_t i = 0; i < outstanding; i++) {
        b->puts[i].bench = b;
        send_put(&b->puts[i]);
    }
    pthread_mutex_lock(&b->lock);
    while (b->outstanding > 0)
        pthread_cond_wait(&b->ended, &b->lock);
    pthread_mutex_unlock(&b->lock);
    print_result(b, outstanding, (double)(now_ns() - started_ns) / 1e9);
}

int main(int argc, char **argv) {
    uint64_t numbers[4] = {0}; /* outstanding, seconds, keys, bytes */
    for (int i = 0; argc == 6 && i < 4; i++)
        numbers[i] = strtoull(argv[i + 2], NULL, 10);
    if (numbers[0] == 0 || numbers[0] > OUTSTANDING_MAX || numbers[1] == 0 || numbers[2] == 0) {
        fprintf(stderr, "usage: bench_etcd HOST:PORT OUTSTANDING SECONDS KEYS BYTES\n");
        return 2;
    }
    static struct bench b = {.lock = PTHREAD_MUTEX_INITIALIZER, .ended = PTHREAD_COND_INITIALIZER};
    b.target = argv[1];
    b.keys = numbers[2];
    b.bytes = numbers[3];
    b.prng = tc_prng(now_ns());
    b.samples_us = calloc(SAMPLES_MAX, sizeof *b.samples_us);
    TC_ASSERT(b.samples_us != NULL);
    struct rpc_config config = {.self = {"bench", "bench", "bench", ""}, .any_cluster = true};
    tc_err err = rpc_start(&config, &b.rpc);
    TC_ASSERT(err == TC_OK);
    bool reached = connected(&b);
    if (reached)
        run(&b, numbers[0], numbers[1]);
    else
        fprintf(stderr, "bench_etcd: no response from %s\n", b.target);
    rpc_stop(b.rpc);
    for (uint64_t i = 0; i < numbers[0]; i++)
        tc_buf_deinit(&b.puts[i].message);
    free(b.samples_us);
    return reached && b.error_count == 0 ? 0 : 1;
}
