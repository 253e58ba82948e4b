/* The clients of each region. They never retry, and record everything in the keys' histories.
 *
 * Only a key's last write decides its final state. Each key is therefore written in short bursts,
 * so that last writes fall into every step of a change. */
#include "base/assert.h"
#include "base/minmax.h"
#include "sim/suite/client/client.h"
#include "sim/suite/global/episode.h"

#include <stdlib.h>
#include <string.h>

enum {
    WRITE_PAUSE_MS = 250,
    SCAN_PAUSE_MS = 500,
    FLOOR_PAUSE_MS = 1000,
    FIRST_EXPIRING_KEY = 12,
    TRANSACTION_KEYS_MAX = 3,
    TRANSACTION_MS = 40,
};

struct request {
    uint32_t losses; /* of its region, when it was sent */
    uint64_t floor_ns;
    struct order_view before[LIFE_KEYS];
    struct order_write *writes[LIFE_KEYS]; /* by key */
};

static struct {
    struct tc_prng prng;
    uintptr_t generation; /* ends the timers of earlier episodes */
    uint32_t in_flight;
    uint32_t writes_left[LIFE_KEYS];
    uint32_t losses[SUITE_REGIONS_MAX];
    uint64_t writes[SUITE_REGIONS_MAX], scans[SUITE_REGIONS_MAX];
    uint64_t floor_ns;
} clients;

static uint32_t draw_below(uint64_t bound) {
    return (uint32_t)tc_prng_below(&clients.prng, bound);
}

static bool is_here(uint32_t regions) {
    return regions >> life.suite->region & 1;
}

static bool has_table(void) {
    return is_here(episode.members | episode.deleted | episode.detached);
}

static struct request *begin_request(void) {
    struct request *q = calloc(1, sizeof *q);
    TC_ASSERT(q != NULL);
    q->losses = clients.losses[life.suite->region];
    q->floor_ns = is_here(episode.unfloored | episode.deleted) ? 0 : clients.floor_ns;
    memcpy(q->before, episode.views[life.suite->region], sizeof q->before);
    clients.in_flight++;
    return q;
}

static void end_request(struct request *q, enum suite_outcome outcome, struct tc_slice body) {
    const bool may_be_missing = is_here(episode.filled | episode.deleted | episode.detached);
    if (outcome == OUTCOME_REJECTED && !suite_contains(body, "TransactionConflict") &&
        !suite_contains(body, "Throttling") && !suite_contains(body, "ThroughputExceeded") &&
        !(may_be_missing && suite_contains(body, "ResourceNotFound")))
        suite_fail(life.suite, "a client in %s got %.*s", suite_here()->name, TC_SLICE_ARGS(body));
    life.suite->clients->ok += outcome == OUTCOME_OK;
    life.suite->clients->unknown += outcome == OUTCOME_UNKNOWN;
    clients.in_flight--;
    free(q);
}

static void add_read(const struct request *q, const char *source, uint32_t key, uint32_t stamp) {
    const uint32_t region = life.suite->region;
    if (q->losses == clients.losses[region])
        order_add_read(&episode.keys[key],
                       (struct order_read){source, region, stamp, q->before[key], q->floor_ns, 0},
                       &episode.views[region][key]);
}

/* ---- writes */

static void acknowledge(const struct request *q, uint32_t key, struct tc_slice body) {
    struct order *o = &episode.keys[key];
    struct order_write *w = q->writes[key];
    w->acked_ns = suite_true_ns(life.suite);
    w->applied_ns = min_u64(w->applied_ns, w->acked_ns);
    episode.views[w->region][key].reached |= UINT64_C(1) << (w - o->writes);
    clients.writes[w->region]++;
    if (w->is_transactional)
        return;
    const uint32_t old_stamp = (uint32_t)suite_json_u64(body, "Attributes.stamp.N");
    w->beats |= order_find(o, old_stamp);
    add_read(q, "a write's old item", key, old_stamp);
}

static void on_written(void *user, enum suite_outcome outcome, struct tc_slice body) {
    struct request *q = user;
    /* A crash fixes the versions only of requests that had reached a router. */
    for (uint32_t key = 0; key < LIFE_KEYS; key++)
        if (q->writes[key] && q->writes[key]->applied_ns < suite_call_connected_ns())
            q->writes[key]->applied_ns = ORDER_NEVER;
    for (uint32_t key = 0; key < LIFE_KEYS; key++)
        if (q->writes[key] && outcome == OUTCOME_OK)
            acknowledge(q, key, body);
        else if (q->writes[key])
            q->writes[key]->is_rejected = outcome == OUTCOME_REJECTED;
    end_request(q, outcome, body);
}

/* Return LIFE_KEYS if no further key is being written. */
static uint32_t draw_key(const struct request *q) {
    const uint32_t first = draw_below(LIFE_KEYS);
    for (uint32_t i = 0; i < LIFE_KEYS; i++) {
        const uint32_t key = (first + i) % LIFE_KEYS;
        if (clients.writes_left[key] > 0 && episode.keys[key].count < ORDER_WRITES_MAX &&
            (q == NULL || q->writes[key] == NULL))
            return key;
    }
    return LIFE_KEYS;
}

static struct life_item draw_item(uint32_t key) {
    struct life_item item = {.stamp = ++life.stamps};
    for (unsigned i = 0; i < LIFE_INDEXES; i++)
        item.attributes[i] = (uint8_t)draw_below(LIFE_STRINGS + 1);
    if (episode.has_ttl && key >= FIRST_EXPIRING_KEY && draw_below(2) == 0)
        item.expires_s = life_now_ms() / 1000 + 1 + draw_below(4);
    return item;
}

/* Record a write of the key, and append the members of its request. */
static void add_write(struct request *q, uint32_t key, bool deletes, struct tc_buf *b) {
    struct order *o = &episode.keys[key];
    const struct life_item item = deletes ? (struct life_item){0} : draw_item(key);
    suite_trace(life.suite, "client  %s writes stamp %u to key %u at %llu", suite_here()->name,
                item.stamp, key, (unsigned long long)life_now_ms());
    clients.writes_left[key]--;
    q->writes[key] = &o->writes[o->count++];
    *q->writes[key] = (struct order_write){.stamp = item.stamp,
                                           .region = life.suite->region,
                                           .expires_s = item.expires_s,
                                           .sent_ns = suite_true_ns(life.suite),
                                           .acked_ns = ORDER_NEVER,
                                           .applied_ns = ORDER_NEVER,
                                           .beats = q->before[key].reached,
                                           .may_be_lost = is_here(episode.detached)};
    suite_json_append(b, "'TableName':'" EPISODE_TABLE "','%s':", deletes ? "Key" : "Item");
    if (deletes)
        life_key_write(b, key);
    else
        life_item_write(b, key, &item);
}

static void send_write(uint32_t key) {
    struct request *q = begin_request();
    struct tc_buf b = {0};
    const bool deletes = draw_below(4) == 0;
    add_write(q, key, deletes, &b);
    suite_call_json(deletes ? "DeleteItem" : "PutItem", on_written, q,
                    "{%.*s,'ReturnValues':'ALL_OLD'}", TC_SLICE_ARGS(tc_buf_slice(&b)));
    tc_buf_deinit(&b);
}

static void send_transaction(uint32_t key) {
    struct request *q = begin_request();
    struct tc_buf b = {0};
    for (int i = 0; i < TRANSACTION_KEYS_MAX && key < LIFE_KEYS; i++, key = draw_key(q)) {
        const bool deletes = draw_below(4) == 0;
        suite_json_append(&b, "%s{'%s':{", i ? "," : "", deletes ? "Delete" : "Put");
        add_write(q, key, deletes, &b);
        suite_json_append(&b, "}}");
        q->writes[key]->is_transactional = true;
    }
    suite_call_json("TransactWriteItems", on_written, q, "{'TransactItems':[%.*s]}",
                    TC_SLICE_ARGS(tc_buf_slice(&b)));
    tc_buf_deinit(&b);
}

static void write_periodically(struct suite *s, void *arg) {
    if ((uintptr_t)arg != clients.generation)
        return;
    if (draw_below(40) == 0)
        clients.writes_left[draw_below(LIFE_KEYS)] = 1 + draw_below(3);
    const uint32_t key = has_table() ? draw_key(NULL) : LIFE_KEYS;
    if (key < LIFE_KEYS && draw_below(5) == 0)
        send_transaction(key);
    else if (key < LIFE_KEYS)
        send_write(key);
    suite_after(s, draw_below(WRITE_PAUSE_MS) * SUITE_MS, write_periodically, arg);
}

void episode_clients_burst(void) {
    for (uint32_t n = 2 + draw_below(4); n > 0; n--)
        clients.writes_left[draw_below(LIFE_KEYS)] = 1 + draw_below(8);
}

void episode_clients_renew(void) {
    for (uint32_t key = 0; key < LIFE_KEYS; key++)
        clients.writes_left[key] = key >= FIRST_EXPIRING_KEY;
}

/* ---- reads */

static void on_scanned(void *user, enum suite_outcome outcome, struct tc_slice body) {
    struct request *q = user;
    if (outcome == OUTCOME_OK) {
        uint32_t stamps[LIFE_KEYS] = {0};
        struct tc_slice rest = suite_json_get(body, "Items"), item;
        while ((item = suite_json_next(&rest)).len > 0)
            stamps[suite_json_u64(item, "sk.N") % LIFE_KEYS] =
                (uint32_t)suite_json_u64(item, "stamp.N");
        const bool is_complete = !suite_contains(body, "LastEvaluatedKey");
        for (uint32_t key = 0; key < LIFE_KEYS; key++)
            if (is_complete || stamps[key] != 0)
                add_read(q, "a scan", key, stamps[key]);
        clients.scans[life.suite->region]++;
    }
    end_request(q, outcome, body);
}

static void scan_periodically(struct suite *s, void *arg) {
    if ((uintptr_t)arg != clients.generation)
        return;
    if (has_table())
        suite_call_json("Scan", on_scanned, begin_request(),
                        "{'TableName':'" EPISODE_TABLE "','ConsistentRead':true,"
                        "'ProjectionExpression':'sk,stamp'}");
    suite_after(s, draw_below(SCAN_PAUSE_MS) * SUITE_MS, scan_periodically, arg);
}

static void read_floor(struct suite_task *e, struct catalog *c) {
    const uint64_t floor_ns = regions_read_floor_ns(c, EPISODE_TABLE);
    (void)e;
    clients.floor_ns = max_u64(clients.floor_ns, floor_ns);
}

static void read_floor_periodically(struct suite *s, void *arg) {
    struct suite_proc *host = suite_proc_find(s, "gac-a");
    if ((uintptr_t)arg != clients.generation)
        return;
    if (is_here(episode.members) && host->alive)
        (void)suite_task_new(s, host, read_floor);
    suite_after(s, FLOOR_PAUSE_MS * SUITE_MS, read_floor_periodically, arg);
}

/* ---- episodes */

void episode_clients_start(void) {
    clients.prng = sim_stream(life.suite->seed, "global clients", (uint32_t)clients.generation);
    for (uint32_t key = 0; key < LIFE_KEYS; key++)
        clients.writes_left[key] = clients.generation == 0;
    episode_clients_burst();
    REGIONS_EACH(regions_all()) {
        write_periodically(life.suite, (void *)clients.generation);
        scan_periodically(life.suite, (void *)clients.generation);
        read_floor_periodically(life.suite, (void *)clients.generation);
    }
}

static bool are_done(struct suite *s) {
    (void)s;
    return clients.in_flight == 0;
}

void episode_clients_stop(void) {
    clients.generation++;
    if (!suite_run_until(life.suite, 2 * SUITE_CALL_TIMEOUT_NS, are_done))
        suite_fail(life.suite, "some requests neither completed nor timed out");
}

void episode_await_service(void) {
    const uint32_t region = life.suite->region;
    const uint64_t since_ns = life.suite->now_ns;
    const uint64_t writes = clients.writes[region], scans = clients.scans[region];
    while ((clients.writes[region] == writes || clients.scans[region] == scans) &&
           life_poll(since_ns, "invariant 5: %s does not serve while it is cut off",
                     suite_here()->name))
        if (draw_key(NULL) == LIFE_KEYS)
            clients.writes_left[draw_below(LIFE_KEYS)] = 1;
}

void episode_crash(void) {
    for (uint32_t key = 0; key < LIFE_KEYS; key++)
        clients.writes_left[key] = 1;
    for (uint32_t key; (key = draw_key(NULL)) < LIFE_KEYS;)
        send_transaction(key);
    life_sleep_ms(draw_below(TRANSACTION_MS));
    life_stop_kind(NULL);
    for (struct order *o = episode.keys; o < episode.keys + LIFE_KEYS; o++)
        for (struct order_write *w = o->writes; w < o->writes + o->count; w++)
            if (w->region == life.suite->region)
                w->applied_ns = min_u64(w->applied_ns, suite_true_ns(life.suite));
    for (uint32_t key = 0; key < LIFE_KEYS; key++)
        clients.writes_left[key] = 2;
}

/* A recovery forgets request ids. */
static void doubt_writes(uint32_t region, uint64_t safe_ms, bool recovers) {
    for (struct order *o = episode.keys; o < episode.keys + LIFE_KEYS; o++)
        for (struct order_write *w = o->writes + 1; w < o->writes + o->count; w++)
            if (w->region == region && w->acked_ns / SUITE_MS + LIFE_CLOCK_ERROR_MS >= safe_ms) {
                w->may_be_lost = true;
                w->may_repeat |= recovers && w->acked_ns == ORDER_NEVER;
            }
}

void episode_forget(uint64_t safe_ms) {
    const uint32_t region = life.suite->region;
    doubt_writes(region, safe_ms, /* recovers= */ true);
    memset(episode.views[region], 0, sizeof episode.views[region]);
    clients.losses[region]++;
}

void episode_detach(uint32_t region, uint64_t safe_ms) {
    doubt_writes(region, safe_ms, /* recovers= */ false);
    episode.members &= ~(1U << region);
    episode.detached |= 1U << region;
    episode.unfloored |= 1U << region;
}
