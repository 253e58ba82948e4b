/* The owner of a table polls DescribeTable, and sends whichever request brings the table closer to
 * the state that it should have. It starts the consumers of each new stream. */
#include "base/assert.h"
#include "base/minmax.h"
#include "base/probe.h"
#include "sim/suite/stream/world.h"

#define POLL_NS (200 * SUITE_MS)

static void poll_table(struct suite *s, void *arg);

static void on_changed(void *user, enum suite_outcome outcome, struct tc_slice body) {
    (void)body;
    suite_after(suite_current, outcome == OUTCOME_OK ? 0 : POLL_NS, poll_table, user);
}

static void on_created(void *user, enum suite_outcome outcome, struct tc_slice body) {
    struct flow_table *t = user;
    t->created = outcome == OUTCOME_OK || suite_contains(body, "ResourceInUse");
    on_changed(t, outcome, body);
}

static void on_ttl_enabled(void *user, enum suite_outcome outcome, struct tc_slice body) {
    struct flow_table *t = user;
    t->writable = outcome == OUTCOME_OK || suite_contains(body, "already enabled");
    suite_after(suite_current, 2 * POLL_NS, poll_table, t); /* the writers get busy meanwhile */
}

static const char *draw_specification(struct flow_table *t, bool enabled) {
    if (!enabled)
        return "{'StreamEnabled':false}";
    return tc_prng_chance(&t->prng, 1, 4)
               ? "{'StreamEnabled':true,'StreamViewType':'NEW_IMAGE'}"
               : "{'StreamEnabled':true,'StreamViewType':'NEW_AND_OLD_IMAGES'}";
}

/* The throughput gives one or two partitions. */
static void create_table(struct flow_table *t) {
    unsigned units = tc_prng_chance(&t->prng, 1, 2) ? 700 : 1400;
    suite_call_json("CreateTable", on_created, t,
                    "{'TableName':'%s','StreamSpecification':%s,"
                    "'ProvisionedThroughput':{'ReadCapacityUnits':600,'WriteCapacityUnits':%u},"
                    "'KeySchema':[{'AttributeName':'pk','KeyType':'HASH'},"
                    "{'AttributeName':'sk','KeyType':'RANGE'}],"
                    "'AttributeDefinitions':[{'AttributeName':'pk','AttributeType':'S'},"
                    "{'AttributeName':'sk','AttributeType':'S'}]}",
                    t->name, draw_specification(t, t->starts_with_stream), units);
}

/* Some later streams have no prompt consumer, so that the daemons close their shards unasked. */
static void add_stream(struct flow_table *t, struct tc_slice table) {
    struct feed_stream stream = {
        .old_images = !suite_json_is(table, "StreamSpecification.StreamViewType", "NEW_IMAGE"),
        .requested_ns = t->requested_ns,
        .from_ns = FEED_NEVER,
        .until_ns = FEED_NEVER};
    snprintf(stream.arn, sizeof stream.arn, "%.*s",
             TC_SLICE_ARGS(suite_json_get(table, "LatestStreamArn")));
    suite_trace(suite_current, "---- new stream %s", stream.arn);
    if (t->feed)
        TC_PROBE("consumer: a table got another stream");
    bool prompt = t->feed == NULL || tc_prng_chance(&t->prng, 2, 3);
    TC_ASSERT(flow.stream_count < FLOW_STREAMS_MAX);
    struct flow_stream *added = &flow.streams[flow.stream_count++];
    added->table = t;
    added->feed = t->feed = feed_new(&stream);
    added->prompt = prompt ? feed_consumer_start(t->feed, 0, 8) : NULL;
    added->late = feed_consumer_start(t->feed, tc_prng_between(&t->prng, 10, 45) * SUITE_S, 20);
}

static void end_stream(struct flow_table *t) {
    t->feed->stream.until_ns = min_u64(t->feed->stream.until_ns, feed_now_ns());
}

void flow_owner_switch_later(struct flow_table *t) {
    uint64_t bound_ns = t->wants_stream ? 2 * suite_current->swarm.faults_ns : 4 * SUITE_S;
    t->switch_ns = feed_now_ns() + tc_prng_below(&t->prng, bound_ns);
}

static void switch_if_due(struct flow_table *t) {
    bool stays = suite_current->faults_ended || flow.stream_count + FLOW_TABLES > FLOW_STREAMS_MAX;
    if (feed_now_ns() < t->switch_ns || (t->wants_stream && stays))
        return;
    t->wants_stream = !t->wants_stream;
    t->settled = false;
    t->requested_ns = feed_now_ns();
    suite_trace(suite_current, "---- %s the stream of %s", t->wants_stream ? "enable" : "disable",
                t->name);
    end_stream(t);
    flow_owner_switch_later(t);
}

static void manage_table(struct flow_table *t, struct tc_slice table) {
    bool active = suite_json_is(table, "TableStatus", "ACTIVE");
    bool enabled = suite_json_is(table, "StreamSpecification.StreamEnabled", "true");
    if (enabled &&
        (t->feed == NULL || !suite_json_is(table, "LatestStreamArn", t->feed->stream.arn)))
        add_stream(t, table);
    if (enabled && active)
        t->feed->stream.from_ns = min_u64(t->feed->stream.from_ns, feed_now_ns());
    t->settled = active && t->writable && enabled == t->wants_stream;
    if (t->settled)
        switch_if_due(t);
    if (t->feed && feed_now_ns() >= t->delete_ns &&
        !suite_json_is(table, "TableStatus", "DELETING")) {
        suite_trace(suite_current, "---- delete table %s", t->name);
        t->settled = false;
        end_stream(t);
        suite_call_json("DeleteTable", on_changed, t, "{'TableName':'%s'}", t->name);
    } else if (active && !t->writable) {
        suite_call_json("UpdateTimeToLive", on_ttl_enabled, t,
                        "{'TableName':'%s','TimeToLiveSpecification':"
                        "{'Enabled':true,'AttributeName':'expires'}}",
                        t->name);
    } else if (active && enabled != t->wants_stream) {
        suite_call_json("UpdateTable", on_changed, t, "{'TableName':'%s','StreamSpecification':%s}",
                        t->name, draw_specification(t, t->wants_stream));
    } else {
        suite_after(suite_current, t->settled ? 5 * POLL_NS : POLL_NS, poll_table, t);
    }
}

static void on_described(void *user, enum suite_outcome outcome, struct tc_slice body) {
    struct flow_table *t = user;
    if (outcome == OUTCOME_OK)
        manage_table(t, suite_json_get(body, "Table"));
    else if (!suite_contains(body, "ResourceNotFound"))
        suite_after(suite_current, POLL_NS, poll_table, t);
    else if (feed_now_ns() >= t->delete_ns)
        t->deleted = t->settled = true;
    else
        suite_fail(suite_current, "table %s has disappeared", t->name);
}

static void poll_table(struct suite *s, void *arg) {
    struct flow_table *t = arg;
    if (!t->created)
        create_table(t);
    else if (!s->clients->stopping)
        suite_call_json("DescribeTable", on_described, t, "{'TableName':'%s'}", t->name);
}

void flow_owner_start(struct flow_table *t) {
    t->prng = sim_stream(suite_current->seed, "table owner", (uint32_t)(t - flow.tables));
    t->wants_stream = true;
    t->switch_ns = t->delete_ns = FEED_NEVER;
    poll_table(suite_current, t);
}
