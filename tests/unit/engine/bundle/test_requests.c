/* Measures the object store requests that archiving many rarely written groups needs.
 *
 * Groups write one entry occasionally. Their leaders upload entries that are old enough, as storage
 * nodes do, and the archiver stores bundles as the daemon does. Time is simulated.
 *   TERCET_BUNDLE_GROUPS=10000 TERCET_BUNDLE_EVERY_S=60 TERCET_BUNDLE_MINUTES=10 test_engine_bundle
 * TERCET_BUNDLE_ALONE=1 skips the comparison run without bundles.
 */
#include "count.h"
#include "world.h"

#include "base/assert.h"
#include "base/crc32c.h"
#include "core/paxos/paxos.h"

#include <stdio.h>

enum {
    STEP_MS = 100,
    BODY_BYTES = 200,
    BUNDLE_WAIT_MS = 3000,
    MINUTE_MS = 60000,
};

struct slow {
    uint64_t chain; /* at archived */
    uint64_t archived;
    uint64_t waiting;  /* entries that are not archived yet */
    uint64_t since_ms; /* write time of the first of them */
    bool out;          /* an upload is waiting for its reply */
    uint64_t offered;  /* entries in that upload */
    uint64_t after;    /* chain hash of its last entry */
};

struct population {
    struct count_store store;
    struct intake *in;
    struct slow *groups;
    uint64_t count;
    uint64_t every_ms;
    uint64_t age_ms; /* age at which entries are uploaded */
    uint32_t level;
    uint64_t now_ms;
    uint64_t flush_ms;
    uint64_t lag_ms; /* the longest that an entry waited */
    struct tc_prng prng;
};

static uint64_t make_entries(struct population *c, uint64_t id, struct tc_buf *out) {
    const struct slow *g = &c->groups[id - 1];
    uint64_t chain = g->chain;
    uint8_t body[BODY_BYTES];
    for (uint64_t i = g->archived + 1; i <= g->archived + g->waiting; i++) {
        for (size_t k = 0; k < sizeof body; k++)
            body[k] = (uint8_t)(k % 4 ? 'a' + k % 13 : tc_prng_u64(&c->prng));
        uint32_t crc = tc_crc32c(0, body, sizeof body);
        struct paxos_entry p = {
            .index = i, .ballot = 1, .type = 2, .body_crc = crc, .body_len = sizeof body};
        chain = paxos_chain(id, chain, &p);
        struct archive_entry e = {.index = i,
                                  .ballot = 1,
                                  .chain = chain,
                                  .type = 2,
                                  .body_crc = crc,
                                  .body = tc_slice(body, sizeof body)};
        archive_entry_encode(&e, out);
    }
    return chain;
}

static void apply_reply(struct population *c, struct slow *g, const struct intake_reply *r) {
    assert_true(r->archived == g->archived + g->offered && r->archived_chain == g->after);
    c->lag_ms = c->now_ms - g->since_ms > c->lag_ms ? c->now_ms - g->since_ms : c->lag_ms;
    g->archived += g->offered;
    g->chain = g->after;
    g->waiting -= g->offered;
    g->since_ms = c->now_ms; /* approximates the age of newer entries */
    g->out = false;
}

static void send_offer(struct population *c, uint64_t id) {
    struct slow *g = &c->groups[id - 1];
    struct tc_buf entries = {0};
    struct intake_reply reply;
    g->after = make_entries(c, id, &entries);
    g->offered = g->waiting;
    struct intake_offer o = {.segment = {.group_id = id,
                                         .table_id = id,
                                         .first = g->archived + 1,
                                         .last = g->archived + g->waiting,
                                         .chain_before = g->chain,
                                         .chain_after = g->after,
                                         .first_ms = c->now_ms,
                                         .last_ms = c->now_ms,
                                         .entries = tc_buf_slice(&entries)},
                             .node = TC_SLICE_LIT("storage-a"),
                             .replica_id = 1,
                             .known_archived = g->archived,
                             .format_level = c->level};
    OK(intake_handle_offer(c->in, &o, &reply));
    g->out = reply.waits;
    if (!reply.waits)
        apply_reply(c, g, &reply);
    else if (c->flush_ms == 0)
        c->flush_ms = c->now_ms + BUNDLE_WAIT_MS;
    tc_buf_deinit(&entries);
}

static void flush_bundle(struct population *c) {
    c->flush_ms = 0;
    OK(intake_flush(c->in, c->now_ms));
    for (uint64_t id = 1; id <= c->count; id++) {
        struct slow *g = &c->groups[id - 1];
        struct intake_reply reply;
        if (!g->out)
            continue;
        OK(intake_finish_reply(c->in, id, 1, g->archived + g->offered, &reply));
        apply_reply(c, g, &reply);
    }
}

static void run_minutes(struct population *c, uint64_t minutes) {
    for (uint64_t end_ms = c->now_ms + minutes * MINUTE_MS; c->now_ms < end_ms;) {
        for (uint64_t id = 1; id <= c->count; id++) {
            struct slow *g = &c->groups[id - 1];
            if (tc_prng_below(&c->prng, c->every_ms) < STEP_MS && g->waiting++ == 0)
                g->since_ms = c->now_ms;
            if (!g->out && g->waiting > 0 && c->now_ms - g->since_ms >= c->age_ms)
                send_offer(c, id);
        }
        if (c->flush_ms != 0 && (c->now_ms >= c->flush_ms || intake_is_full(c->in)))
            flush_bundle(c);
        while (c->now_ms % 1000 == 0 && intake_maintain(c->in, c->now_ms)) {
        }
        c->now_ms += STEP_MS;
    }
}

static uint64_t number_from_env(const char *name, uint64_t otherwise) {
    const char *text = getenv(name);
    return text ? strtoull(text, NULL, 10) : otherwise;
}

/* Return the billed requests (PUT and LIST) per minute. */
static uint64_t measure_requests(uint32_t level, uint64_t age_ms, uint64_t *ret_lag_ms) {
    struct population c = {.count = number_from_env("TERCET_BUNDLE_GROUPS", 200),
                           .every_ms = number_from_env("TERCET_BUNDLE_EVERY_S", 5) * 1000,
                           .age_ms = age_ms,
                           .level = level,
                           .now_ms = UINT64_C(1700000000000),
                           .prng = tc_prng(1)};
    uint64_t minutes = number_from_env("TERCET_BUNDLE_MINUTES", 4);
    count_store_init(&c.store);
    c.in = intake_new(&c.store.store, true);
    c.groups = calloc(c.count, sizeof *c.groups);
    TC_ASSERT(c.groups != NULL);
    run_minutes(&c, level > 1 ? minutes : 1); /* every group gets its manifest, memory fills */
    const struct count_store before = c.store;
    c.lag_ms = 0;
    run_minutes(&c, minutes);
    uint64_t puts = (c.store.puts - before.puts) / minutes;
    uint64_t lists = (c.store.lists - before.lists) / minutes;
    uint64_t gets = (c.store.gets - before.gets) / minutes;
    printf(
        "%d groups, one write in %d s each, %s: %d PUT, %d LIST, %d GET a minute; an entry waited "
        "%d ms at most; %d objects, %d segments\n",
        (int)c.count, (int)(c.every_ms / 1000), level > 1 ? "bundles" : "segments", (int)puts,
        (int)lists, (int)gets, (int)c.lag_ms, (int)c.store.objects,
        (int)intake_counters(c.in)->segments);
    *ret_lag_ms = c.lag_ms;
    intake_free(c.in);
    count_store_deinit(&c.store);
    free(c.groups);
    return puts + lists;
}

void test_requests(void **state) {
    (void)state;
    uint64_t lag_ms = 0;
    uint64_t segments = number_from_env("TERCET_BUNDLE_ALONE", 0)
                            ? UINT64_MAX
                            : measure_requests(1, 30000, &lag_ms);
    uint64_t bundles = measure_requests(2, 3000, &lag_ms);
    assert_true(lag_ms < 7000);
    assert_true(bundles < segments / 10);
    if (getenv("TERCET_BUNDLE_GROUPS") == NULL)
        assert_true(bundles <= 42); /* one PUT and one LIST every three seconds */
}
