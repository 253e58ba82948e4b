/* Each writer sends one request at a time, without retries, and records it in the table's history.
 * All writers use the same keys. */
#include "base/assert.h"
#include "base/probe.h"
#include "sim/suite/stream/world.h"

#include <string.h>

enum {
    ITEMS_MAX = 4,       /* of a batch or transaction */
    PADDING_BYTES = 700, /* fills caches and segments, and makes the scrubber write snapshots */
};

static struct writer {
    struct tc_prng prng;
    struct flow_table *table;
    const char *operation;
    struct tc_buf request;
    struct feed_write *writes[ITEMS_MAX];
    size_t count;
    uint32_t stamp;
    bool returns_old;
} writers[SUITE_CLIENTS_MAX];

static bool one_in(struct writer *w, uint32_t n) {
    return tc_prng_chance(&w->prng, 1, n);
}

/* admin/reshape.c splits between the first keys, which share two partition key values. */
static void append_key(struct writer *w, const char *member, uint32_t key) {
    suite_json_append(&w->request, "'%s':{'pk':{'S':'p%u'},'sk':{'S':'k%u'}", member,
                      key < SUITE_KEYS_MAX ? key % SUITE_PARTITIONS : key, key);
}

static void append_item(struct writer *w, uint32_t key, uint32_t stamp) {
    append_key(w, "Item", key);
    suite_json_append(&w->request, ",'stamp':{'N':'%u'},'padding':{'S':'%0*u'}", stamp,
                      PADDING_BYTES, stamp);
}

static struct feed_write *record_write(struct writer *w, uint32_t key, uint32_t stamp) {
    const struct feed_write write = {
        .stamp = stamp, .old_stamp = FEED_ANY, .sent_ns = feed_now_ns(), .acked_ns = FEED_NEVER};
    TC_ASSERT(w->count < ITEMS_MAX);
    return w->writes[w->count++] = feed_history_add(&w->table->history, key, write);
}

static void append_put(struct writer *w, uint32_t key) {
    struct feed_write *write = record_write(w, key, w->stamp);
    write->expires = one_in(w, 4);
    append_item(w, key, w->stamp);
    if (write->expires)
        suite_json_append(&w->request, ",'expires':{'N':'%lu'}",
                          (unsigned long)(feed_now_ns() / SUITE_S - 1));
    suite_json_append(&w->request, "}");
}

static void append_delete(struct writer *w, uint32_t key) {
    (void)record_write(w, key, 0);
    append_key(w, "Key", key);
    suite_json_append(&w->request, "}");
}

static void append_update(struct writer *w, uint32_t key) {
    (void)record_write(w, key, w->stamp);
    append_key(w, "Key", key);
    suite_json_append(&w->request,
                      "},'UpdateExpression':'SET stamp = :s, padding = :p REMOVE expires',"
                      "'ExpressionAttributeValues':{':s':{'N':'%u'},':p':{'S':'%0*u'}}",
                      w->stamp, PADDING_BYTES, w->stamp);
}

/* The condition lets the put succeed only if it changes nothing, so it is not in the history. */
static void append_unchanged_put(struct writer *w, uint32_t key) {
    const struct feed_write *last = w->table->history.newest[key];
    uint32_t stamp = last ? last->stamp : 0;
    append_item(w, key, stamp);
    suite_json_append(&w->request,
                      "},'ConditionExpression':'stamp = :s AND attribute_not_exists(expires)',"
                      "'ExpressionAttributeValues':{':s':{'N':'%u'}}",
                      stamp);
}

static void append_conditional_put(struct writer *w, uint32_t key) {
    append_put(w, key);
    suite_json_append(&w->request, ",'ConditionExpression':'attribute_not_exists(pk)'");
}

static const struct kind {
    const char *operation, *action;
    void (*append)(struct writer *w, uint32_t key);
} kinds[] = {
    {"PutItem", "Put", append_put},
    {"PutItem", "Put", append_put},
    {"DeleteItem", "Delete", append_delete},
    {"UpdateItem", "Update", append_update},
    {"UpdateItem", "Update", append_update},
    {"PutItem", "Put", append_unchanged_put},
    {"PutItem", "Put", append_conditional_put},
};

enum {
    KINDS = sizeof kinds / sizeof kinds[0],
    BATCH_KINDS = 3, /* the first rows */
};

static void build_single(struct writer *w, uint32_t key) {
    const struct kind *kind = &kinds[tc_prng_below(&w->prng, KINDS)];
    w->operation = kind->operation;
    w->returns_old = one_in(w, 2);
    suite_json_append(&w->request, "{'TableName':'%s',", w->table->name);
    kind->append(w, key);
    suite_json_append(&w->request, ",'ReturnValues':'%s'}", w->returns_old ? "ALL_OLD" : "NONE");
}

static void build_batch(struct writer *w, uint32_t key, uint32_t count) {
    w->operation = "BatchWriteItem";
    suite_json_append(&w->request, "{'RequestItems':{'%s':[", w->table->name);
    for (uint32_t i = 0; i < count; i++) {
        const struct kind *kind = &kinds[tc_prng_below(&w->prng, BATCH_KINDS)];
        suite_json_append(&w->request, "%s{'%sRequest':{", i ? "," : "", kind->action);
        kind->append(w, (key + i) % FEED_KEYS);
        suite_json_append(&w->request, "}}");
    }
    suite_json_append(&w->request, "]}}");
}

/* Every second key often has the same partition, which gives entries with several changes. */
static void build_transaction(struct writer *w, uint32_t key, uint32_t count) {
    w->operation = "TransactWriteItems";
    suite_json_append(&w->request, "{'TransactItems':[");
    for (uint32_t i = 0; i < count; i++) {
        const struct kind *kind = &kinds[tc_prng_below(&w->prng, KINDS)];
        suite_json_append(&w->request, "%s{'%s':{'TableName':'%s',", i ? "," : "", kind->action,
                          w->table->name);
        kind->append(w, (key + 2 * i) % FEED_KEYS);
        suite_json_append(&w->request, "}}");
    }
    suite_json_append(&w->request, "]}");
    for (size_t i = 0; i < w->count; i++)
        w->writes[i]->transactional = true;
}

/* Part of a failed batch may have been written, and so may a write whose table then disappeared. */
static bool is_unknown(const struct writer *w, enum suite_outcome outcome, struct tc_slice body) {
    if (strcmp(w->operation, "BatchWriteItem") == 0)
        return outcome != OUTCOME_OK || suite_contains(body, w->table->name);
    return outcome == OUTCOME_UNKNOWN || suite_contains(body, "ResourceNotFound");
}

static void send_write(struct suite *s, void *arg);

static void on_written(void *user, enum suite_outcome outcome, struct tc_slice body) {
    struct suite *s = suite_current;
    struct writer *w = user;
    bool unknown = is_unknown(w, outcome, body);
    if (suite_contains(body, "Validation") || suite_contains(body, "Serialization") ||
        (suite_contains(body, "ResourceNotFound") && feed_now_ns() < w->table->delete_ns))
        suite_fail(s, "%s got an unexpected error: %.*s", w->operation, TC_SLICE_ARGS(body));
    if (outcome == OUTCOME_OK && w->count == 0)
        TC_PROBE("consumer: a put changed nothing");
    if (suite_contains(body, "TransactionCanceled"))
        TC_PROBE("consumer: a transaction was canceled");
    s->clients->in_flight--;
    s->clients->unknown += unknown;
    s->clients->ok += outcome == OUTCOME_OK;
    for (size_t i = 0; i < w->count && !unknown; i++) {
        w->writes[i]->acked_ns = feed_now_ns();
        w->writes[i]->rejected = outcome != OUTCOME_OK;
        if (w->returns_old)
            w->writes[i]->old_stamp = (uint32_t)suite_json_u64(body, "Attributes.stamp.N");
    }
    suite_after(s, 1 + tc_prng_below(&w->prng, s->swarm.think_ns), send_write, w);
}

static void send_write(struct suite *s, void *arg) {
    struct writer *w = arg;
    if (s->clients->stopping)
        return;
    w->table = &flow.tables[one_in(w, 3)];
    if (!w->table->writable || w->table->deleted) {
        suite_after(s, s->swarm.think_ns / 2, send_write, w);
        return;
    }
    uint32_t key = (uint32_t)tc_prng_below(&w->prng, FEED_KEYS);
    uint32_t count = (uint32_t)tc_prng_between(&w->prng, 2, ITEMS_MAX);
    tc_buf_clear(&w->request);
    w->count = 0;
    w->returns_old = false;
    w->stamp = ++flow.stamps;
    if (one_in(w, 4))
        build_transaction(w, key, count);
    else if (one_in(w, 6))
        build_batch(w, key, count);
    else
        build_single(w, key);
    suite_trace(s, "writer  %s to %s, from key %u, stamp %u", w->operation, w->table->name, key,
                w->stamp);
    s->clients->in_flight++;
    suite_call(s, w->operation, tc_buf_slice(&w->request), on_written, w);
}

void flow_writers_start(struct suite *s) {
    for (uint32_t i = 0; i < s->swarm.clients; i++) {
        writers[i].prng = sim_stream(s->seed, "stream writer", i);
        suite_after(s, 0, send_write, &writers[i]);
    }
}
