#include "shell_kafka.h"

#include "base/alloc.h"
#include "base/assert.h"

#include <inttypes.h>
#include <librdkafka/rdkafka.h>
#include <syslog.h>

enum {
    BULK_BYTES_MAX = 1000000, /* just below the default limit of a topic */
    SCRAM_FIXED_VERSION = 0x020601ff,
};

struct kafka_message {
    struct kafka_batch *batch;
    struct kafka_message *previous;  /* the item's previous change in the batch, or NULL */
    struct kafka_producer *producer; /* of the last transmission */
    uint64_t generation;             /* of that producer */
    bool in_flight;
    bool is_sequenced; /* the broker would reject a later message if this one were missing */
};

struct kafka_batch {
    struct trigger_batch source;
    const char *arn;
    struct sink_outcome outcome;
    bool *stored;
    size_t end; /* the first message that has failed; the attempt delivers those before it */
    size_t unreported;
    bool avoids_bulk, released;
    struct kafka_message messages[];
};

static const char *const fixed_properties[][2] = {
    {"client.id", "tercet-trigger"},
    {"acks", "all"},
    {"partitioner", "murmur2_random"},           /* as in Kafka's Java client */
    {"message.max.bytes", "33554432"},           /* the topic's own limit applies */
    {"queue.buffering.max.messages", "1000000"}, /* --trigger-buffer-bytes is the real bound */
    {"reconnect.backoff.max.ms", "1000"},        /* messages do not time out during this pause */
    {"socket.nagle.disable", "true"},
    {"linger.ms", "2"},
    {"log_level", "4"},
};

static size_t bulk_bytes(const struct kafka *k) {
    return (size_t)BULK_BYTES_MAX >> k->halvings;
}

static size_t index_of(const struct kafka_message *m) {
    return (size_t)(m - m->batch->messages);
}

static void free_batch(struct kafka_batch *b) {
    free(b->stored);
    free(b);
}

/* ---- failures */

static void fail_message(const struct kafka_message *m, enum trigger_cause cause,
                         const char *text) {
    struct kafka_batch *b = m->batch;
    if (index_of(m) >= b->end)
        return;
    b->end = index_of(m);
    b->outcome.records.cause = cause;
    snprintf(b->outcome.problem.text, sizeof b->outcome.problem.text, "%s", text);
}

/* Fail the message, or leave it to be sent again if the error may be due to other messages. */
static void handle_error(struct kafka *k, const struct kafka_message *m, rd_kafka_resp_err_t err) {
    const bool too_large = err == RD_KAFKA_RESP_ERR_MSG_SIZE_TOO_LARGE ||
                           err == RD_KAFKA_RESP_ERR_RECORD_LIST_TOO_LARGE;
    if (err == RD_KAFKA_RESP_ERR__MSG_TIMED_OUT || err == RD_KAFKA_RESP_ERR__TIMED_OUT) {
        fail_message(m, TRIGGER_CAUSE_RECEIVER, rd_kafka_err2str(err));
    } else if (m->producer == &k->bulk) {
        m->batch->avoids_bulk = true;
        k->must_halve |= too_large;
    } else if (too_large) {
        fail_message(m, TRIGGER_CAUSE_RECORD,
                     "the record is too large for the topic; raise its max.message.bytes");
    } else if (err == RD_KAFKA_RESP_ERR_INVALID_RECORD) {
        fail_message(m, TRIGGER_CAUSE_RECORD, rd_kafka_err2str(err));
    } else if (err != RD_KAFKA_RESP_ERR__PURGE_QUEUE) {
        fail_message(m, TRIGGER_CAUSE_UNKNOWN, rd_kafka_err2str(err));
    }
}

/* ---- callbacks of librdkafka */

static void on_report(rd_kafka_t *producer, const rd_kafka_message_t *report, void *user) {
    (void)producer;
    struct kafka_message *m = report->_private;
    struct kafka_batch *b = m->batch;
    /* If the previous change is sent again, this one must follow it again. */
    if (report->err)
        handle_error(user, m, report->err);
    else
        b->stored[index_of(m)] = m->previous == NULL || b->stored[index_of(m->previous)];
    m->in_flight = false;
    m->producer->unreported--;
    if (--b->unreported == 0 && b->released)
        free_batch(b);
}

static void on_log(const rd_kafka_t *producer, int level, const char *facility, const char *text) {
    const struct kafka *k = rd_kafka_opaque(producer);
    DAEMON_WARN(k->log,
                "the Kafka client reports a problem: trigger=%s severity=%d kind=%s detail=\"%s\"",
                k->name, level, facility, text);
}

static bool uses_scram(const Tercet__Pb__TriggerRecord *d) {
    for (size_t i = 0; i < d->n_kafka_properties; i++)
        if (tc_slice_has_prefix(tc_slice_str(d->kafka_properties[i]),
                                TC_SLICE_LIT("sasl.mechanism=SCRAM")))
            return true;
    return false;
}

/* Older versions repeat the client's nonce, which the broker reports as invalid credentials. */
static void on_error(rd_kafka_t *producer, int err, const char *reason, void *user) {
    const struct kafka *k = user;
    on_log(producer, LOG_ERR, "ERROR", reason);
    if (err == RD_KAFKA_RESP_ERR__AUTHENTICATION && uses_scram(k->definition) &&
        rd_kafka_version() < SCRAM_FIXED_VERSION)
        DAEMON_ERROR(k->log,
                     "SCRAM with Kafka 4 needs librdkafka 2.6.1, even if the password is correct; "
                     "run tercet-trigger on Debian 13 or in the container, or use PLAIN over TLS: "
                     "trigger=%s librdkafka=%s",
                     k->name, rd_kafka_version_str());
}

static void on_event(rd_kafka_t *producer, void *user) {
    (void)producer;
    http_wake(user);
}

/* ---- the producers */

static bool set_property(rd_kafka_conf_t *conf, const char *name, const char *value,
                         struct http_problem *ret_problem) {
    char unused[256]; /* it may quote a secret */
    if (rd_kafka_conf_set(conf, name, value, unused, sizeof unused) == RD_KAFKA_CONF_OK)
        return true;
    snprintf(ret_problem->text, sizeof ret_problem->text,
             "the Kafka property %s has an invalid value", name);
    return false;
}

static bool configure(rd_kafka_conf_t *conf, const Tercet__Pb__TriggerRecord *d,
                      struct http_problem *ret_problem) {
    char text[64];
    snprintf(text, sizeof text, "%" PRIu32, d->timeout_ms);
    bool valid = set_property(conf, "bootstrap.servers", d->endpoint, ret_problem) &&
                 set_property(conf, "message.timeout.ms", text, ret_problem);
    for (size_t i = 0; valid && i < sizeof fixed_properties / sizeof *fixed_properties; i++)
        valid = set_property(conf, fixed_properties[i][0], fixed_properties[i][1], ret_problem);
    for (size_t i = 0; valid && i < d->n_kafka_properties; i++) {
        const char *line = d->kafka_properties[i];
        size_t name_len = strcspn(line, "=");
        snprintf(text, sizeof text, "%.*s", (int)name_len, line);
        valid = set_property(conf, text, line + name_len + 1, ret_problem);
    }
    return valid;
}

static bool configure_batching(rd_kafka_conf_t *conf, const struct kafka *k,
                               const struct kafka_producer *p, struct http_problem *ret_problem) {
    char bytes[24];
    if (p == &k->single)
        return set_property(conf, "batch.num.messages", "1", ret_problem);
    snprintf(bytes, sizeof bytes, "%zu", bulk_bytes(k));
    return set_property(conf, "batch.size", bytes, ret_problem) &&
           set_property(conf, "enable.idempotence", "true", ret_problem) &&
           set_property(conf, "enable.gapless.guarantee", "true", ret_problem);
}

static bool open_producer(struct kafka *k, struct kafka_producer *p,
                          struct http_problem *ret_problem) {
    rd_kafka_conf_t *conf = rd_kafka_conf_new();
    rd_kafka_conf_set_opaque(conf, k);
    rd_kafka_conf_set_dr_msg_cb(conf, on_report);
    rd_kafka_conf_set_log_cb(conf, on_log);
    rd_kafka_conf_set_error_cb(conf, on_error);
    if (configure(conf, k->definition, ret_problem) && configure_batching(conf, k, p, ret_problem))
        p->client =
            rd_kafka_new(RD_KAFKA_PRODUCER, conf, ret_problem->text, sizeof ret_problem->text);
    if (p->client == NULL) {
        rd_kafka_conf_destroy(conf);
        return false;
    }
    rd_kafka_queue_t *queue = rd_kafka_queue_get_main(p->client);
    rd_kafka_queue_cb_event_enable(queue, on_event, k->http);
    rd_kafka_queue_destroy(queue);
    p->generation++;
    return true;
}

static void close_producer(struct kafka_producer *p) {
    if (p->client == NULL)
        return;
    while (p->unreported > 0) {
        rd_kafka_purge(p->client, RD_KAFKA_PURGE_F_QUEUE | RD_KAFKA_PURGE_F_INFLIGHT);
        rd_kafka_poll(p->client, /* timeout_ms= */ 100);
    }
    rd_kafka_destroy(p->client);
    p->client = NULL;
}

void kafka_close(struct kafka *k) {
    close_producer(&k->bulk);
    close_producer(&k->single);
}

static void poll_producer(struct kafka_producer *p) {
    char reason[256]; /* on_log has reported it */
    if (p->client == NULL)
        return;
    rd_kafka_poll(p->client, /* timeout_ms= */ 0);
    if (rd_kafka_fatal_error(p->client, reason, sizeof reason))
        close_producer(p);
}

void kafka_poll(struct kafka *k) {
    poll_producer(&k->bulk);
    poll_producer(&k->single);
    if (!k->must_halve)
        return;
    close_producer(&k->bulk);
    k->must_halve = false;
    k->halvings++; /* this ends when no record is small enough for the bulk producer */
    DAEMON_INFO(k->log, "lowered the size of record batches for the topic: trigger=%s bytes=%zu",
                k->name, bulk_bytes(k));
}

/* ---- batches */

struct kafka_batch *kafka_batch_new(struct trigger_batch batch, const char *arn) {
    const size_t slots = 2 * batch.count + 1;
    struct kafka_batch *b = tc_calloc(1, sizeof *b + batch.count * sizeof *b->messages);
    struct kafka_message **newest = tc_calloc(slots, sizeof(struct kafka_message *)); /* by key */
    TC_ASSERT(batch.count > 0);
    b->source = batch;
    b->arn = arn;
    b->end = batch.count;
    b->outcome.records.stored = b->stored = tc_calloc(batch.count, sizeof *b->stored);
    for (size_t i = 0; i < batch.count; i++) {
        const uint64_t hash = batch.records[i].key_hash;
        size_t at = hash % slots;
        while (newest[at] && batch.records[index_of(newest[at])].key_hash != hash)
            at = (at + 1) % slots;
        b->messages[i] = (struct kafka_message){.batch = b, .previous = newest[at]};
        newest[at] = &b->messages[i];
    }
    free(newest);
    return b;
}

static void produce(struct kafka *k, struct kafka_producer *p, struct kafka_message *m,
                    struct tc_buf *value) {
    struct kafka_batch *b = m->batch;
    const struct trigger_record *r = &b->source.records[index_of(m)];
    const struct tc_slice key = trigger_record_keys(r);
    struct http_problem problem;
    if (p->client == NULL && !open_producer(k, p, &problem)) {
        fail_message(m, TRIGGER_CAUSE_RECEIVER, problem.text);
        return;
    }
    m->producer = p;
    m->generation = p->generation;
    /* A broker checks sequence numbers only after the partition has a message of the producer. */
    m->is_sequenced = p == &k->bulk && m->previous && m->previous->producer == p &&
                      m->previous->generation == p->generation;
    tc_buf_clear(value);
    trigger_put_record(value, r, b->arn);
    rd_kafka_resp_err_t err = rd_kafka_producev(
        p->client, RD_KAFKA_VTYPE_TOPIC, k->definition->topic, RD_KAFKA_VTYPE_MSGFLAGS,
        RD_KAFKA_MSG_F_COPY, RD_KAFKA_VTYPE_KEY, key.data, key.len, RD_KAFKA_VTYPE_VALUE,
        value->data, value->len, RD_KAFKA_VTYPE_OPAQUE, (void *)m, RD_KAFKA_VTYPE_END);
    if (err) {
        handle_error(k, m, err);
        return;
    }
    m->in_flight = true;
    b->unreported++;
    p->unreported++;
}

static bool may_overtake(const struct kafka_message *m, const struct kafka_producer *p) {
    const struct kafka_message *previous = m->previous;
    if (previous == NULL || m->batch->stored[index_of(previous)])
        return false;
    return !(previous->in_flight && previous->is_sequenced && previous->producer == p);
}

/* Usually one round sends the first change of each item, and a second round all the others. */
void kafka_send(struct kafka *k, struct kafka_batch *b) {
    struct tc_buf value = {0};
    if (b->unreported > 0)
        return;
    for (size_t i = b->outcome.records.acknowledged; i < b->end; i++) {
        const bool alone = b->avoids_bulk || b->source.records[i].json.len > bulk_bytes(k);
        struct kafka_producer *p = alone ? &k->single : &k->bulk;
        if (!b->stored[i] && !may_overtake(&b->messages[i], p))
            produce(k, p, &b->messages[i], &value);
    }
    tc_buf_deinit(&value);
    if (b->unreported == 0) /* no report will end the wait */
        http_wake(k->http);
}

const struct sink_outcome *kafka_outcome(struct kafka_batch *b) {
    size_t *acknowledged = &b->outcome.records.acknowledged;
    while (*acknowledged < b->end && b->stored[*acknowledged])
        ++*acknowledged;
    return b->unreported == 0 && *acknowledged == b->end ? &b->outcome : NULL;
}

static void purge_unsent(const struct kafka_producer *p) {
    if (p->client)
        rd_kafka_purge(p->client, RD_KAFKA_PURGE_F_QUEUE | RD_KAFKA_PURGE_F_NON_BLOCKING);
}

void kafka_release(struct kafka *k, struct kafka_batch *b) {
    if (b == NULL)
        return;
    if (b->unreported == 0) {
        free_batch(b);
        return;
    }
    /* These messages must not arrive after those of the shard's next owner. librdkafka cannot
     * cancel single messages, so the other batches have to send theirs again. */
    b->released = true;
    purge_unsent(&k->bulk);
    purge_unsent(&k->single);
}
