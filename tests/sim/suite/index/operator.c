/* Repeatedly creates and drops the index by-h. During each backfill, writers put items that are
 * never written again, and the index is dropped only once it has all of them. The index exists
 * at the end of the run. */
#include "sim/suite/index/index.h"

#include <string.h>

enum {
    WRITERS = 6, /* concurrent writers while the index is created */
    FILLERS_PER_CREATION = 100,
    KEEP_MS_MAX = 8000,
};

enum state {
    ABSENT,
    CREATING, /* its groups are being created */
    FILLING,  /* it is in the schema, or is about to be */
    ACTIVE,
    DELETING,
};

static struct {
    struct tc_prng prng;
    enum state state;
    uint64_t keep_until_ns; /* once ACTIVE */
    uint32_t writers;
    uint32_t fillers_max; /* the limit of filler_count during this creation */
} x;

static void describe_table(struct suite *s, void *arg);

static void describe_after(struct suite *s, uint64_t ms) {
    suite_after(s, ms * SUITE_MS, describe_table, NULL);
}

/* ---- UpdateTable requests */

static void on_table_updated(void *user, enum suite_outcome outcome, struct tc_slice body) {
    (void)outcome, (void)body;
    describe_after(user, 50);
}

static void create_index(struct suite *s) {
    struct tc_buf b = {0};
    tc_buf_append_str(
        &b, "{\"TableName\":\"suite\",\"AttributeDefinitions\":["
            "{\"AttributeName\":\"g\",\"AttributeType\":\"S\"},"
            "{\"AttributeName\":\"stamp\",\"AttributeType\":\"N\"}],"
            "\"GlobalSecondaryIndexUpdates\":[{\"Create\":{\"IndexName\":\"by-h\",\"KeySchema\":["
            "{\"AttributeName\":\"g\",\"KeyType\":\"HASH\"},"
            "{\"AttributeName\":\"stamp\",\"KeyType\":\"RANGE\"}],\"Projection\":");
    suite_index_put_projection(s, /* global= */ true, &b);
    tc_buf_append_str(&b, "}}]}");
    x.fillers_max = s->clients->index->filler_count + FILLERS_PER_CREATION;
    suite_trace(s, "creating by-h");
    suite_call(s, "UpdateTable", tc_buf_slice(&b), on_table_updated, s);
    tc_buf_deinit(&b);
}

static void drop_index(struct suite *s) {
    suite_trace(s, "dropping by-h");
    suite_call(s, "UpdateTable",
               tc_slice_str("{\"TableName\":\"suite\",\"GlobalSecondaryIndexUpdates\":[{\"Delete\":"
                            "{\"IndexName\":\"by-h\"}}]}"),
               on_table_updated, s);
}

/* ---- the writers */

static void write_filler(struct suite *s, void *arg);

static void on_filler_written(struct suite *s, void *arg) {
    (void)arg;
    /* Write rapidly while the new schema takes effect, so that writes that were evaluated
     * without the index are still in flight. */
    uint64_t pause_ms = x.state == FILLING
                            ? 1 + tc_prng_below(&s->clients->index->filler_prng, 10)
                            : 100 + tc_prng_below(&s->clients->index->filler_prng, 400);
    suite_after(s, pause_ms * SUITE_MS, write_filler, NULL);
}

static void write_filler(struct suite *s, void *arg) {
    bool wanted = (x.state == CREATING || x.state == FILLING) && !s->failed &&
                  s->clients->index->filler_count < x.fillers_max;
    (void)arg;
    if (!wanted || !suite_index_fill(s, on_filler_written))
        x.writers--;
}

static void start_writers(struct suite *s) {
    for (; x.writers < WRITERS; x.writers++)
        suite_after(s, tc_prng_below(&s->clients->index->filler_prng, 20 * SUITE_MS), write_filler,
                    NULL);
}

/* ---- before it is dropped */

/* Return true if every filler whose write was acknowledged has a row. */
static bool shows_all(const struct suite *s, const struct suite_items *rows) {
    const struct suite_index *index = s->clients->index;
    char name[16];
    for (uint32_t i = SUITE_FILLERS_LIVE; i < index->filler_count; i++) {
        suite_index_filler_name(i, name, sizeof name);
        if (index->fillers[i].known && suite_items_find(rows, name, "k0") == NULL)
            return false;
    }
    return true;
}

static void on_scanned(struct suite *s, enum suite_outcome outcome,
                       const struct suite_items *rows) {
    if (outcome == OUTCOME_OK && !s->faults_ended && shows_all(s, rows))
        drop_index(s);
    else
        describe_after(s, 1000);
}

/* ---- polling the status */

/* Parse the status of by-h. In the response, an index's name precedes its status. */
static enum state read_state(struct tc_slice body) {
    static const char mark[] = "\"IndexName\":\"by-h\"";
    const uint8_t *at = memmem(body.data, body.len, mark, strlen(mark));
    if (at == NULL)
        return ABSENT;
    struct tc_slice rest = tc_slice(at, (size_t)(body.data + body.len - at));
    const uint8_t *end = memmem(rest.data, rest.len, "\"IndexArn\"", 10);
    rest.len = end ? (size_t)(end - rest.data) : rest.len;
    if (suite_contains(rest, "\"DELETING\""))
        return DELETING;
    if (suite_contains(rest, "\"CREATING\""))
        return suite_contains(rest, "\"Backfilling\":true") ? FILLING : CREATING;
    return ACTIVE;
}

static void step_while_active(struct suite *s) {
    s->clients->index->is_active = s->checking;
    if (s->faults_ended)
        describe_after(s, 500);
    else if (s->now_ns < x.keep_until_ns)
        describe_after(s, 300);
    else
        suite_scan(s, "by-h", /* strong= */ false, on_scanned);
}

static void take_next_step(struct suite *s) {
    bool changes_mind = !s->faults_ended && tc_prng_below(&x.prng, 80) == 0;
    if (x.state == ABSENT && (s->faults_ended || tc_prng_below(&x.prng, 3) == 0))
        create_index(s);
    else if (x.state == ACTIVE)
        step_while_active(s);
    else if ((x.state == CREATING || x.state == FILLING) && changes_mind)
        drop_index(s);
    else
        describe_after(
            s, x.state == CREATING || x.state == FILLING ? 40 + tc_prng_below(&x.prng, 60) : 400);
}

static void enter_state(struct suite *s, enum state now) {
    static const char *const names[] = {"absent", "CREATING", "CREATING, backfilling", "ACTIVE",
                                        "DELETING"};
    if (now == x.state)
        return;
    suite_trace(s, "by-h is %s", names[now]);
    s->clients->index->made += now == ACTIVE;
    s->clients->index->gone += now == ABSENT;
    if (now == ACTIVE)
        x.keep_until_ns = s->now_ns + tc_prng_below(&x.prng, KEEP_MS_MAX) * SUITE_MS;
    x.state = now;
}

static void on_described(void *user, enum suite_outcome outcome, struct tc_slice body) {
    struct suite *s = user;
    if (s->failed)
        return;
    if (outcome != OUTCOME_OK) {
        describe_after(s, 200);
        return;
    }
    enter_state(s, read_state(body));
    if (x.state == CREATING || x.state == FILLING)
        start_writers(s);
    take_next_step(s);
}

static void describe_table(struct suite *s, void *arg) {
    (void)arg;
    suite_call(s, "DescribeTable", tc_slice_str("{\"TableName\":\"suite\"}"), on_described, s);
}

void suite_index_begin(struct suite *s) {
    x.prng = sim_stream(s->seed, "index operator", 0);
    s->clients->index->filler_prng = sim_stream(s->seed, "index fillers", 0);
    if (s->swarm.indexed && s->swarm.index_cycles)
        describe_table(s, NULL);
}
