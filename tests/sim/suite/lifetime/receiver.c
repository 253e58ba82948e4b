#include "sim/suite/lifetime/receiver.h"

#include "base/assert.h"
#include "base/encode.h"
#include "base/hash.h"
#include "base/probe.h"
#include "core/json/json.h"
#include "sim/suite/lifetime/world.h"
#include "sim/suite/net/curl.h"
#include "sim/suite/stream/feed.h"

#include <openssl/hmac.h>
#include <stdlib.h>

enum {
    RECEIVERS_MAX = 256,
    BATCH_MAX = 100,
    FAULT_ONE_IN = 12,
    /* The pauses between retries double, so a record that failed forever would stall the run. */
    FAILURES_MAX = 4,
};

struct receiver_record {
    struct receiver_record *next;
    uint64_t id, content, stream; /* hashes */
    char sequence[FEED_ID_BYTES];
    uint32_t key, stamp;
    struct receiver_record *following; /* in the shard, if a batch has shown it */
    uint32_t offers;
    bool is_settled; /* accepted, or reported as dropped */
};

struct batch {
    struct receiver_record *records[BATCH_MAX];
    size_t count;
    bool may_fail;
};

static struct receiver *receivers[RECEIVERS_MAX];
static uint32_t receiver_count;
static struct tc_prng prng; /* requests are concurrent with the actions */

static bool require(const struct receiver *r, bool holds, const char *violation) {
    if (!holds)
        suite_fail(life.suite, "trigger %s %s", r->name, violation);
    return holds;
}

/* ---- what has arrived */

static const uint32_t *stamps_of(const struct receiver *r, uint32_t key, size_t *ret_count) {
    *ret_count = r->stamps[key].len / sizeof(uint32_t);
    return (const uint32_t *)(const void *)r->stamps[key].data;
}

bool receiver_has_put(const struct receiver *r, uint32_t key, uint32_t stamp) {
    size_t count;
    const uint32_t *stamps = stamps_of(r, key, &count);
    while (count > 0 && stamps[count - 1] != stamp)
        count--;
    return count > 0;
}

bool receiver_has_deletion(const struct receiver *r, uint32_t key, uint32_t after,
                           uint32_t before) {
    size_t count;
    const uint32_t *stamps = stamps_of(r, key, &count);
    bool is_after = false;
    for (size_t i = 0; i < count && stamps[i] < before; i++) {
        if (is_after && stamps[i] == 0)
            return true;
        is_after |= stamps[i] == after;
    }
    return false;
}

static void settle(struct receiver *r, struct receiver_record *record) {
    size_t count;
    const uint32_t *stamps = stamps_of(r, record->key, &count);
    if (record->is_settled) {
        TC_PROBE("trigger: a record arrives again");
        return;
    }
    while (count > 0 && stamps[count - 1] == 0)
        count--;
    if (count > 0 && record->stamp != 0 && record->stamp < stamps[count - 1])
        suite_fail(life.suite, "trigger %s delivers stamp %u of item %u after stamp %u", r->name,
                   record->stamp, record->key, stamps[count - 1]);
    suite_trace(life.suite, "receiver  %s has item %u, stamp %u", r->name, record->key,
                record->stamp);
    record->is_settled = true;
    tc_buf_append(&r->stamps[record->key], &record->stamp, sizeof record->stamp);
}

/* ---- reading a request */

static struct receiver_record *read_record(struct receiver *r, struct tc_slice json) {
    const struct tc_slice change = suite_json_get(json, "dynamodb");
    const struct tc_slice image = suite_json_get(change, "NewImage");
    const uint64_t id = tc_hash64(suite_json_get(json, "eventID"), 0), content = tc_hash64(json, 0);
    struct life_item item = {0};
    uint32_t key = 0;
    if (!require(r, life_item_read(image.len ? image : suite_json_get(change, "Keys"), &key, &item),
                 "sends an item that no client wrote"))
        return NULL;
    require(r, image.len > 0 || !r->only_puts, "ignores its filter");
    struct receiver_record *record = r->records[key];
    while (record && record->id != id)
        record = record->next;
    if (record == NULL) {
        record = malloc(sizeof *record);
        TC_ASSERT(record != NULL);
        *record =
            (struct receiver_record){.next = r->records[key],
                                     .id = id,
                                     .content = content,
                                     .stream = tc_hash64(suite_json_get(json, "eventSourceARN"), 0),
                                     .key = key,
                                     .stamp = item.stamp};
        snprintf(record->sequence, sizeof record->sequence, "%.*s",
                 TC_SLICE_ARGS(suite_json_get(change, "SequenceNumber")));
        r->records[key] = record;
    }
    require(r, record->content == content, "sends different records with the same eventID");
    record->offers++;
    return record;
}

static struct receiver_record *read_kinesis_record(struct receiver *r, struct tc_slice entry) {
    const struct tc_slice text = suite_json_get(entry, "Data");
    struct tc_buf data = {0};
    uint8_t *bytes = tc_buf_extend(&data, text.len + 1);
    size_t len = 0;
    size_t unused;
    (void)tc_base64_parse(text, bytes, &len, &unused); /* wrong text fails the next check */
    require(r, suite_json_is(tc_slice(bytes, len), "tableName", r->table->name),
            "names another table");
    struct receiver_record *record = read_record(r, tc_slice(bytes, len));
    tc_buf_deinit(&data);
    return record;
}

static bool read_batch(struct receiver *r, struct tc_slice body, struct batch *ret) {
    struct tc_slice rest = suite_json_get(body, "Records");
    uint32_t keys = 0;
    *ret = (struct batch){.may_fail = true};
    for (struct tc_slice json; (json = suite_json_next(&rest)).len > 0;) {
        struct receiver_record *record =
            r->is_kinesis ? read_kinesis_record(r, json) : read_record(r, json);
        if (record == NULL || !require(r, ret->count < r->batch_size, "exceeds its batch size"))
            return false;
        require(r, !r->is_kinesis || !(keys >> record->key & 1),
                "sends two changes of an item to Kinesis together");
        keys |= 1U << record->key;
        if (ret->count > 0)
            ret->records[ret->count - 1]->following = record;
        ret->records[ret->count++] = record;
        ret->may_fail &= record->offers <= FAILURES_MAX;
    }
    return require(r, ret->count > 0, "sends an empty batch");
}

static struct tc_slice find_header(struct tc_slice head, const char *prefix) {
    while (head.len > 0) {
        struct tc_slice line = tc_slice_cut(&head, '\n');
        if (tc_slice_has_prefix(line, tc_slice_str(prefix)))
            return tc_slice_from(tc_slice_cut(&line, '\r'), strlen(prefix));
    }
    return TC_SLICE_EMPTY;
}

static bool is_signed(const struct outside_request *q) {
    struct tc_buf text = {0};
    uint8_t mac[EVP_MAX_MD_SIZE];
    unsigned len = 0;
    tc_buf_printf(&text, "%.*s.", TC_SLICE_ARGS(find_header(q->head, "X-Tercet-Timestamp: ")));
    tc_buf_append_slice(&text, q->body);
    (void)HMAC(EVP_sha256(), RECEIVER_SECRET, sizeof RECEIVER_SECRET - 1, text.data, text.len, mac,
               &len);
    tc_buf_clear(&text);
    for (unsigned i = 0; i < len; i++)
        tc_buf_printf(&text, "%02x", mac[i]);
    const bool matches =
        tc_slice_eq(tc_buf_slice(&text), find_header(q->head, "X-Tercet-Signature: "));
    tc_buf_deinit(&text);
    return matches;
}

/* ---- responding */

static bool draw_fault(const struct batch *b) {
    return b->may_fail && tc_prng_chance(&prng, 1, FAULT_ONE_IN);
}

static unsigned draw_failure(void) {
    static const unsigned failures[] = {
        OUTSIDE_NO_RESPONSE, OUTSIDE_RESET, 307, 400, 429, 500, 503};
    return failures[tc_prng_below(&prng, sizeof failures / sizeof *failures)];
}

static void accept_event(struct receiver *r, const struct batch *b, struct tc_buf *ret_body) {
    const size_t count = draw_fault(b) ? tc_prng_below(&prng, b->count) : b->count;
    for (size_t i = 0; i < count; i++)
        settle(r, b->records[i]);
    if (count == b->count)
        return;
    TC_PROBE("trigger: a webhook fails a part of a batch");
    suite_json_append(ret_body,
                      "{'batchItemFailures':[{'itemIdentifier':'%s'},{'itemIdentifier':'%s'}]}",
                      b->records[b->count - 1]->sequence, b->records[count]->sequence);
}

static void accept_put_records(struct receiver *r, const struct batch *b, struct tc_buf *ret_body) {
    suite_json_append(ret_body, "{'Records':[");
    for (size_t i = 0; i < b->count; i++) {
        const bool fails = draw_fault(b);
        if (fails)
            TC_PROBE("trigger: Kinesis throttles a record");
        else
            settle(r, b->records[i]);
        suite_json_append(ret_body, "%s{%s}", i ? "," : "",
                          fails ? "'ErrorCode':'ProvisionedThroughputExceededException'"
                                : "'SequenceNumber':'1'");
    }
    suite_json_append(ret_body, "]}");
}

static unsigned serve_batch(struct receiver *r, struct tc_slice body, struct tc_buf *ret_body) {
    struct batch b;
    if (!read_batch(r, body, &b) || draw_fault(&b))
        return draw_failure();
    if (b.count > 1 && body.len > r->request_bytes_max) {
        TC_PROBE("trigger: a request is too large");
        suite_json_append(ret_body, "{'__type':'InvalidArgumentException'}");
        return r->is_kinesis ? 400 : 413;
    }
    (r->is_kinesis ? accept_put_records : accept_event)(r, &b, ret_body);
    return draw_fault(&b) ? draw_failure() : 200;
}

/* ---- the failure destination */

static struct receiver_record *find_record(const struct receiver *r, struct tc_slice info,
                                           const char *member) {
    const uint64_t stream = tc_hash64(suite_json_get(info, "streamArn"), 0);
    const struct tc_slice sequence = suite_json_get(info, member);
    for (uint32_t key = 0; key < LIFE_KEYS; key++)
        for (struct receiver_record *x = r->records[key]; x; x = x->next)
            if (x->stream == stream && tc_slice_eq(sequence, tc_slice_str(x->sequence)))
                return x;
    return NULL;
}

/* A report can overtake an attempt that has timed out, so one that does not match the attempts is
 * only refused. If it is wrong, its shard stalls, and that fails the run. */
static unsigned serve_report(struct receiver *r, struct tc_slice body) {
    const struct tc_slice info = suite_json_get(body, "DDBStreamBatchInfo");
    const uint64_t count = suite_json_u64(info, "batchSize");
    struct batch b = {.may_fail = true};
    for (struct receiver_record *x = find_record(r, info, "startSequenceNumber");
         x && x->offers >= r->attempts_max && b.count < count && b.count < BATCH_MAX;
         x = x->following)
        b.records[b.count++] = x;
    if (b.count == 0 || b.count != count ||
        b.records[count - 1] != find_record(r, info, "endSequenceNumber") || draw_fault(&b))
        return 503;
    for (size_t i = 0; i < b.count; i++)
        settle(r, b.records[i]);
    TC_PROBE("trigger: a dropped batch is reported");
    return 200;
}

static unsigned serve(const struct outside_request *q, struct tc_buf *ret_body) {
    struct receiver *r = receivers[(q->port - OUTSIDE_PORT_BASE) / 2];
    if (r->is_kinesis)
        require(r, suite_json_is(q->body, "StreamARN", r->name), "names another Kinesis stream");
    else
        require(r, is_signed(q), "sends a wrong signature");
    return q->port == r->port ? serve_batch(r, q->body, ret_body) : serve_report(r, q->body);
}

void receiver_open(struct receiver *r) {
    TC_ASSERT(receiver_count < RECEIVERS_MAX && r->batch_size <= BATCH_MAX);
    if (receiver_count == 0)
        prng = sim_stream(life.suite->seed, "receivers", 0);
    suite_curl_serve_outside(serve);
    r->port = OUTSIDE_PORT_BASE + 2 * receiver_count;
    r->request_bytes_max = (size_t)8192 << 3 * tc_prng_below(&prng, 4);
    receivers[receiver_count++] = r;
}
