#include "sim/suite/stream/scenario.h"

#include "sim/suite/stream/seek.h"
#include "sim/suite/stream/world.h"

#define POLL_NS     (250 * SUITE_MS)
#define SEEK_NS     (400 * SUITE_MS)
#define ISOLATED_NS (20 * SUITE_S)  /* the longest delay of a record while one node is isolated */
#define RECOVERY_NS (20 * SUITE_S)  /* after the faults, until daemons may log no more errors */
#define TIMEOUT_NS  (120 * SUITE_S) /* for anything that must happen eventually */

struct flow flow;
static struct tc_prng prng;

/* ---- waiting. Each of the pending_ functions returns what is still missing, or NULL. */

static void await_tables(struct suite *s) {
    uint64_t until_ns = s->now_ns + TIMEOUT_NS;
    for (const struct flow_table *t = flow.tables; t < flow.tables + FLOW_TABLES; t++)
        while (!s->failed && !t->deleted &&
               !(t->settled && t->wants_stream && t->delete_ns == FEED_NEVER)) {
            if (s->now_ns > until_ns)
                suite_fail(s, "table %s %s", t->name,
                           t->delete_ns == FEED_NEVER ? "does not become ACTIVE with a stream"
                                                      : "is not deleted");
            suite_run_for(s, POLL_NS);
        }
}

static uint64_t acked_before_ns;

static const char *pending_records(const struct flow_stream *w) {
    return feed_find_missing(w->feed, &w->table->history, acked_before_ns);
}

static const char *pending_consumers(const struct flow_stream *w) {
    const char *pending = w->prompt ? feed_consumer_pending(w->prompt) : NULL;
    return pending ? pending : feed_consumer_pending(w->late);
}

static void await_streams(struct suite *s, uint64_t timeout_ns, const char *when,
                          const char *(*pending)(const struct flow_stream *w)) {
    uint64_t until_ns = s->now_ns + timeout_ns;
    acked_before_ns = feed_now_ns();
    for (const struct flow_stream *w = flow.streams; w < flow.streams + flow.stream_count; w++)
        for (const char *what; !s->failed && (what = pending(w)) != NULL;) {
            if (s->now_ns > until_ns)
                feed_fail(w->feed, "%s, a consumer keeps waiting for %s", when, what);
            suite_run_for(s, POLL_NS);
        }
}

/* ---- the last new image is the stored item (invariant 2) */

static struct tc_buf response;
static bool responded;

static void on_response(void *user, enum suite_outcome outcome, struct tc_slice body) {
    (void)user;
    responded = true;
    if (outcome == OUTCOME_OK)
        tc_buf_append_slice(&response, body);
}

static bool has_responded(struct suite *s) {
    (void)s;
    return responded;
}

/* Return the response to a request about a table, or nothing after an error. */
static struct tc_slice call_and_wait(const char *operation, const char *table,
                                     const char *members) {
    responded = false;
    tc_buf_clear(&response);
    suite_call_json(operation, on_response, NULL, "{'TableName':'%s'%s}", table, members);
    (void)suite_run_until(suite_current, TIMEOUT_NS, has_responded);
    return tc_buf_slice(&response);
}

static const char *pending_items(const struct flow_stream *w) {
    struct tc_slice items[FEED_KEYS] = {0}, item;
    if (w->feed->stream.until_ns != FEED_NEVER)
        return NULL;
    struct tc_slice rest =
        suite_json_get(call_and_wait("Scan", w->table->name, ",'ConsistentRead':true"), "Items");
    if (rest.len == 0)
        return "a successful Scan";
    while ((item = suite_json_next(&rest)).len > 0)
        items[feed_key_of(item)] = item;
    for (uint32_t key = 0; key < FEED_KEYS; key++) {
        const struct feed_record *r = w->feed->newest[key];
        if (r &&
            !tc_slice_eq(items[key], suite_json_get(tc_buf_slice(&r->json), "dynamodb.NewImage")))
            return "the record of a stored item (invariant 2)";
    }
    return NULL;
}

static const char *pending_listing(const struct flow_stream *w) {
    if (w->feed->shard_count == 0) /* the table was deleted while this stream was ENABLING */
        return NULL;
    bool listed =
        suite_contains(call_and_wait("ListStreams", w->table->name, ""), w->feed->stream.arn);
    return listed ? NULL : "ListStreams to show the stream";
}

/* ---- the course of a run */

static void seek_periodically(struct suite *s, void *arg) {
    if (s->clients->stopping)
        return;
    if (flow.stream_count > 0)
        feed_seek(flow.streams[tc_prng_below(arg, flow.stream_count)].feed, arg, &flow.stamps);
    suite_after(s, SEEK_NS, seek_periodically, arg);
}

/* The node still responds to the daemon in its zone, but gets no more entries. */
static void isolate_node(struct suite *s) {
    const struct suite_proc *p =
        suite_proc_find(s, tc_prng_chance(&prng, 1, 2) ? "storage-a" : "storage-b");
    suite_run_for(s, SUITE_S);
    suite_trace(s, "---- %s is isolated from the other storage nodes", p->name);
    for (uint32_t i = 0; i < s->proc_count; i++)
        if (i != p->id && suite_proc_is(&s->procs[i], "storage")) {
            suite_net_cut(s, i, p->id);
            suite_net_cut(s, p->id, i);
        }
    suite_run_for(s, 3 * SUITE_S);
    await_streams(s, ISOLATED_NS, "while a node is isolated", pending_records);
    suite_net_heal(s);
}

static void restart_readers(struct suite *s) {
    for (uint32_t i = 0; i < s->proc_count; i++)
        if (suite_proc_is(&s->procs[i], "streams")) {
            suite_proc_kill(&s->procs[i], /* power= */ false);
            suite_proc_start(&s->procs[i]);
        }
}

static const char *pending_child(const struct flow_stream *w) {
    for (size_t i = 0; i < w->feed->shard_count; i++)
        if (w->feed->shards[i]->parent)
            return NULL;
    return "a shard to end";
}

/* The outage begins before the tables exist, so no record is only in the archive. */
static void begin_archive_outage(struct suite *s) {
    suite_run_for(s, 5 * SUITE_S);
    suite_trace(s, "---- the object store is down");
    suite_here()->archive_down_until_ns = UINT64_MAX;
}

static void finish_archive_outage(struct suite *s) {
    const char *when = "while the archive is down";
    restart_readers(s);
    await_streams(s, TIMEOUT_NS, when, pending_child);
    await_streams(s, TIMEOUT_NS, when, pending_records);
    suite_trace(s, "---- the object store is up");
    suite_here()->archive_down_until_ns = 0;
}

/* fault.c seldom picks these daemons, and has no outages of the object store. */
static void disturb_readers(struct suite *s, void *arg) {
    if (s->faults_ended)
        return;
    struct suite_proc *p =
        suite_proc_find(s, tc_prng_chance(&prng, 1, 2) ? "streams-a" : "streams-b");
    uint64_t ms = tc_prng_between(&prng, 50, 3000);
    s->fault_count++;
    if (tc_prng_chance(&prng, 1, 2)) {
        suite_proc_kill(p, /* power= */ false);
    } else if (tc_prng_chance(&prng, 1, 2)) {
        suite_proc_pause(p, ms * SUITE_MS);
    } else {
        suite_trace(s, "the object store is down for %lu ms", (unsigned long)ms);
        suite_here()->archive_down_until_ns = s->now_ns + ms * SUITE_MS;
    }
    suite_after(s, tc_prng_below(&prng, 15 * SUITE_S), disturb_readers, arg);
}

static void run_faults(struct suite *s) {
    suite_reshape_begin(s);
    if (suite_here()->archive_down_until_ns != 0)
        finish_archive_outage(s);
    for (size_t i = 0; i < FLOW_TABLES; i++)
        flow_owner_switch_later(&flow.tables[i]);
    flow.tables[1].delete_ns = feed_now_ns() + tc_prng_below(&prng, s->swarm.faults_ns);
    suite_run_for(s, 5 * SUITE_S); /* under heavy faults, few splits and merges finish */
    suite_faults_begin(s);
    disturb_readers(s, NULL);
    suite_run_for(s, s->swarm.faults_ns);
    suite_here()->archive_down_until_ns = 0;
    suite_faults_end(s);
}

static bool archiver_is_late;

void suite_streams_archiver_log(const char *text) {
    if (strstr(text, "logs are not archived"))
        archiver_is_late = true;
    else if (strstr(text, "archiving has recovered") || strstr(text, "started:"))
        archiver_is_late = false;
}

static bool archiver_has_recovered(struct suite *s) {
    (void)s;
    return !archiver_is_late;
}

static void stop_consumers(void) {
    for (struct flow_stream *w = flow.streams; w < flow.streams + flow.stream_count; w++) {
        if (w->prompt)
            feed_consumer_stop(w->prompt);
        w->prompt = NULL;
        feed_consumer_stop(w->late);
        feed_check_records(w->feed, &w->table->history);
    }
}

static void check_streams(struct suite *s) {
    const char *when = "after the faults";
    await_tables(s);
    suite_run_for(s, 3 * SUITE_S);
    (void)suite_run_until(s, TIMEOUT_NS, suite_clients_stop);
    await_streams(s, TIMEOUT_NS, when, pending_consumers);
    await_streams(s, TIMEOUT_NS, when, pending_records);
    await_streams(s, TIMEOUT_NS, when, pending_items);
    await_streams(s, TIMEOUT_NS, when, pending_listing);
    stop_consumers();
    feed_check_seeks();
}

/* By now retired groups are deleted and the archive is trimmed. Daemons with empty caches must
 * still return the same records (invariants 4 and 6). */
static void read_again(struct suite *s) {
    suite_trace(s, "---- all streams are read again");
    restart_readers(s);
    for (struct flow_stream *w = flow.streams; w < flow.streams + flow.stream_count; w++)
        w->late = feed_consumer_start(w->feed, POLL_NS, 200);
    await_streams(s, TIMEOUT_NS, "after the archive was trimmed", pending_consumers);
    stop_consumers();
}

/* Every fourth seed keeps its groups, so that their logs grow long enough to be trimmed. */
static void adapt_swarm(struct suite *s) {
    s->swarm.streams = s->swarm.merges = true;
    s->swarm.indexed = s->swarm.canary = false;
    s->swarm.keys = SUITE_KEYS_MAX;
    s->swarm.clients = (uint32_t)tc_prng_between(&prng, 4, SUITE_CLIENTS_MAX);
    s->swarm.think_ns = tc_prng_between(&prng, 100, 400) * SUITE_MS;
    s->swarm.fault_every_ns *= tc_prng_between(&prng, 1, 3);
    s->swarm.operation_every_ns = s->seed % 4 ? tc_prng_between(&prng, 800, 3000) * SUITE_MS : 0;
}

void suite_streams_run(struct suite *s) {
    static struct suite_clients counters;
    static struct tc_prng seek_prng;
    s->clients = &counters;
    prng = sim_stream(s->seed, "streams", 0);
    seek_prng = sim_stream(s->seed, "stream seeks", 0);
    adapt_swarm(s);
    suite_layout(s);
    if (s->seed % 3 == 1)
        begin_archive_outage(s);
    flow = (struct flow){
        .tables = {{.name = "kept"}, {.name = "deleted", .starts_with_stream = true}}};
    for (size_t i = 0; i < FLOW_TABLES; i++)
        flow_owner_start(&flow.tables[i]);
    flow_writers_start(s);
    seek_periodically(s, &seek_prng);
    await_tables(s);
    isolate_node(s);
    run_faults(s);
    uint64_t recovered_ns = s->now_ns + RECOVERY_NS;
    check_streams(s);
    if (s->now_ns < recovered_ns)
        suite_run_for(s, recovered_ns - s->now_ns);
    /* A group that was deleted after a failed upload counts as late for two more minutes. */
    if (!s->failed && !suite_run_until(s, TIMEOUT_NS, archiver_has_recovered))
        suite_fail(s, "the archiver did not recover after the faults ended");
    s->checking = true;
    suite_check_cluster(s);
    if (!s->failed)
        read_again(s);
}
