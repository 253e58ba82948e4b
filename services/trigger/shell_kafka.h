/* The Kafka sink: one idempotent producer per trigger, which is created when it is first needed and
 * again after a fatal error. Only the trigger's thread calls these functions. */
#ifndef TC_SERVICES_TRIGGER_SHELL_KAFKA_H
#define TC_SERVICES_TRIGGER_SHELL_KAFKA_H

#include "daemon/log.h"
#include "shell_sink.h"

/* The caller sets the fields above `producer`. */
struct kafka {
    const char *name;
    const Tercet__Pb__TriggerRecord *definition;
    struct daemon_log *log;
    struct http *http; /* woken when kafka_poll has work */
    struct rd_kafka_s *producer;
    size_t unreported; /* messages that await their delivery report */
};

struct kafka_batch;

/* Send copies of the records. The result must be passed to kafka_release. */
struct kafka_batch *kafka_send(struct kafka *k, struct trigger_batch batch, const char *arn);
/* Process the delivery reports that have arrived. */
void kafka_poll(struct kafka *k);
/* Returns NULL until every message of the batch has its report. */
const struct sink_outcome *kafka_outcome(const struct kafka_batch *b);
/* If the batch has no outcome yet, all unsent messages of the producer fail. NULL is a no-op. */
void kafka_release(struct kafka *k, struct kafka_batch *b);
/* Fail all outstanding messages and destroy the producer. May block. */
void kafka_close(struct kafka *k);

#endif
