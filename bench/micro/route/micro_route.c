/* Measures the load on memds per client request: lookups, messages and CPU time, excluding gRPC. At
 * a constant request rate, it alternates between warm router caches and caches that are flushed 20
 * times a second.
 *
 * Usage: micro_route [REQUESTS_PER_SECOND [SECONDS [ROUNDS]]]
 */
#include "world.h"

#include <stdio.h>
#include <stdlib.h>
#include <time.h>

enum {
    CLIENTS = 4096,
    FLUSH_MS = 50,
};

struct cost {
    double lookups, messages, cpu_us;
};

static void pause_ms(long ms) {
    struct timespec t = {.tv_nsec = ms * 1000000};
    (void)nanosleep(&t, NULL);
}

/* Send request n. Returns false if its client is still waiting for an earlier response. */
static bool send_request(struct world *w, uint64_t n) {
    static struct client clients[CLIENTS];
    struct client *c = &clients[n % CLIENTS];
    if (__atomic_load_n(&c->busy, __ATOMIC_ACQUIRE))
        return false;
    world_request(c, w, n);
    return true;
}

static struct cost run_load(struct world *w, uint64_t per_s, uint64_t seconds, bool cold) {
    static uint64_t sent;
    uint64_t began_ns = daemon_now_ns(), first = sent, flushed_ms = 0;
    uint64_t lookups = w->lookups, messages = w->messages, cpu_ns = w->cpu_ns;
    for (uint64_t ms = 0; ms < seconds * 1000; ms = (daemon_now_ns() - began_ns) / 1000000) {
        if (cold && ms >= flushed_ms + FLUSH_MS) {
            route_flush(w->route);
            flushed_ms = ms;
        }
        while (sent - first < per_s * ms / 1000 && send_request(w, sent))
            sent++;
        pause_ms(1);
    }
    world_wait(w, &w->done, sent);
    pause_ms(200); /* wait for the last refreshes */
    double count = (double)(sent - first);
    pthread_mutex_lock(&w->lock);
    struct cost cost = {(double)(w->lookups - lookups) / count,
                        (double)(w->messages - messages) / count,
                        (double)(w->cpu_ns - cpu_ns) / 1000 / count};
    pthread_mutex_unlock(&w->lock);
    return cost;
}

int main(int argc, char **argv) {
    uint64_t per_s = argc > 1 ? strtoull(argv[1], NULL, 10) : 5000;
    uint64_t seconds = argc > 2 ? strtoull(argv[2], NULL, 10) : 2;
    uint64_t rounds = argc > 3 ? strtoull(argv[3], NULL, 10) : 5;
    static struct world w;
    world_begin(&w);
    (void)run_load(&w, per_s, 1, false);
    printf("%-8s %12s %12s %14s %12s\n", "caches", "lookups", "messages", "CPU us", "cache misses");
    for (uint64_t i = 0; i < 2 * rounds; i++) {
        struct route_stats before, after;
        route_stats(w.route, &before);
        struct cost c = run_load(&w, per_s, seconds, i % 2 == 1);
        route_stats(w.route, &after);
        printf("%-8s %12.3f %12.4f %14.3f %12llu\n", i % 2 ? "flushed" : "warm", c.lookups,
               c.messages, c.cpu_us,
               (unsigned long long)(after.find_misses + after.call_misses - before.find_misses -
                                    before.call_misses));
    }
    world_end(&w);
    return 0;
}
