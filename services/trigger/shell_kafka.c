#include "shell_kafka.h"

#include "base/assert.h"

#include <inttypes.h>
#include <librdkafka/rdkafka.h>
#include <stdlib.h>

struct kafka_message {
    struct kafka_batch *batch;
};

struct kafka_batch {
    struct sink_outcome outcome;
    size_t unreported;
    bool released;
    struct kafka_message messages[];
};

static const char *const fixed_properties[][2] = {
    {"client.id", "tercet-trigger"},
    {"enable.idempotence", "true"},
    {"acks", "all"},
    {"enable.gapless.guarantee", "true"}, /* no message overtakes one that the broker rejected */
    {"partitioner", "murmur2_random"},    /* as in Kafka's Java client */
    {"message.max.bytes", "33554432"},    /* the topic's own limit applies */
    {"queue.buffering.max.messages", "1000000"}, /* --trigger-buffer-bytes is the real bound */
    {"reconnect.backoff.max.ms", "1000"},        /* messages do not time out during this pause */
    {"linger.ms", "2"},
    {"log_level", "4"},
};

static void fail_message(struct kafka_batch *b, size_t index, rd_kafka_resp_err_t err) {
    if (index >= b->outcome.acknowledged)
        return;
    b->outcome.acknowledged = index;
    b->outcome.unreachable =
        err == RD_KAFKA_RESP_ERR__MSG_TIMED_OUT || err == RD_KAFKA_RESP_ERR__TIMED_OUT;
    snprintf(b->outcome.problem.text, sizeof b->outcome.problem.text, "%s", rd_kafka_err2str(err));
}

/* ---- callbacks of librdkafka */

static void on_report(rd_kafka_t *producer, const rd_kafka_message_t *report, void *user) {
    (void)producer;
    struct kafka *k = user;
    const struct kafka_message *message = report->_private;
    struct kafka_batch *b = message->batch;
    if (report->err)
        fail_message(b, (size_t)(message - b->messages), report->err);
    k->unreported--;
    if (--b->unreported == 0 && b->released)
        free(b);
}

static void on_log(const rd_kafka_t *producer, int level, const char *facility, const char *text) {
    const struct kafka *k = rd_kafka_opaque(producer);
    DAEMON_WARN(k->log,
                "the Kafka client reports a problem: trigger=%s severity=%d kind=%s detail=\"%s\"",
                k->name, level, facility, text);
}

static void on_event(rd_kafka_t *producer, void *user) {
    (void)producer;
    http_wake(user);
}

/* ---- the producer */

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

static bool open_producer(struct kafka *k, struct http_problem *ret_problem) {
    rd_kafka_conf_t *conf = rd_kafka_conf_new();
    rd_kafka_conf_set_opaque(conf, k);
    rd_kafka_conf_set_dr_msg_cb(conf, on_report);
    rd_kafka_conf_set_log_cb(conf, on_log);
    if (configure(conf, k->definition, ret_problem))
        k->producer =
            rd_kafka_new(RD_KAFKA_PRODUCER, conf, ret_problem->text, sizeof ret_problem->text);
    if (k->producer == NULL) {
        rd_kafka_conf_destroy(conf);
        return false;
    }
    rd_kafka_queue_t *queue = rd_kafka_queue_get_main(k->producer);
    rd_kafka_queue_cb_event_enable(queue, on_event, k->http);
    rd_kafka_queue_destroy(queue);
    return true;
}

void kafka_close(struct kafka *k) {
    if (k->producer == NULL)
        return;
    while (k->unreported > 0) {
        rd_kafka_purge(k->producer, RD_KAFKA_PURGE_F_QUEUE | RD_KAFKA_PURGE_F_INFLIGHT);
        rd_kafka_poll(k->producer, /* timeout_ms= */ 100);
    }
    rd_kafka_destroy(k->producer);
    k->producer = NULL;
}

void kafka_poll(struct kafka *k) {
    char reason[256]; /* on_log has reported it */
    if (k->producer == NULL)
        return;
    rd_kafka_poll(k->producer, /* timeout_ms= */ 0);
    if (rd_kafka_fatal_error(k->producer, reason, sizeof reason))
        kafka_close(k);
}

/* ---- batches */

static rd_kafka_resp_err_t produce(struct kafka *k, struct tc_slice key, const struct tc_buf *value,
                                   struct kafka_message *message) {
    return rd_kafka_producev(k->producer, RD_KAFKA_VTYPE_TOPIC, k->definition->topic,
                             RD_KAFKA_VTYPE_MSGFLAGS, RD_KAFKA_MSG_F_COPY, RD_KAFKA_VTYPE_KEY,
                             key.data, key.len, RD_KAFKA_VTYPE_VALUE, value->data, value->len,
                             RD_KAFKA_VTYPE_OPAQUE, (void *)message, RD_KAFKA_VTYPE_END);
}

struct kafka_batch *kafka_send(struct kafka *k, struct trigger_batch batch, const char *arn) {
    struct kafka_batch *b = calloc(1, sizeof *b + batch.count * sizeof *b->messages);
    TC_ASSERT(b != NULL);
    if (k->producer || open_producer(k, &b->outcome.problem))
        b->outcome.acknowledged = batch.count;
    else
        b->outcome.unreachable = true;
    struct tc_buf value = {0};
    for (size_t i = 0; i < b->outcome.acknowledged; i++) {
        b->messages[i].batch = b;
        tc_buf_clear(&value);
        trigger_put_record(&value, &batch.records[i], arn);
        rd_kafka_resp_err_t err =
            produce(k, trigger_record_keys(&batch.records[i]), &value, &b->messages[i]);
        if (err)
            fail_message(b, i, err);
    }
    tc_buf_deinit(&value);
    b->unreported = b->outcome.acknowledged;
    k->unreported += b->unreported;
    http_wake(k->http); /* the outcome may be known already */
    return b;
}

const struct sink_outcome *kafka_outcome(const struct kafka_batch *b) {
    return b->unreported == 0 ? &b->outcome : NULL;
}

void kafka_release(struct kafka *k, struct kafka_batch *b) {
    if (b == NULL || b->unreported == 0) {
        free(b);
        return;
    }
    /* These messages must not arrive after those of the shard's next owner, and librdkafka cannot
     * cancel single messages. */
    b->released = true;
    rd_kafka_purge(k->producer, RD_KAFKA_PURGE_F_QUEUE | RD_KAFKA_PURGE_F_NON_BLOCKING);
}
