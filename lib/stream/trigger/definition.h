/* Validates the definition of a trigger (proto/trigger.proto). The functions do no I/O. */
#ifndef TC_STREAM_TRIGGER_DEFINITION_H
#define TC_STREAM_TRIGGER_DEFINITION_H

#include "base/buf.h"
#include "proto/stream.pb-c.h"
#include "proto/trigger.pb-c.h"

enum {
    TRIGGER_COUNT_MAX = 100,
    TRIGGER_FILTERS_MAX = 10,
    TRIGGER_BATCH_SIZE_MAX = 10000,
    TRIGGER_KINESIS_BATCH_SIZE_MAX = 500,
};

/* Return true if the definition is usable. Otherwise append the reason, which names options of
 * `tercet trigger create` and contains no secret. */
bool trigger_definition_check(const char *name, const Tercet__Pb__TriggerRecord *d,
                              struct tc_buf *ret_problem);
/* Return true if the trigger delivers the records of this stream. */
bool trigger_definition_reads(const char *name, const Tercet__Pb__TriggerRecord *d,
                              const Tercet__Pb__StreamRecord *stream);
/* Return "webhook", "kafka", "kinesis", or NULL for a sink of a later version. */
const char *trigger_sink_name(Tercet__Pb__TriggerSink sink);

/* The parts of arn:PARTITION:kinesis:REGION:ACCOUNT:stream/NAME. */
struct trigger_kinesis_arn {
    struct tc_slice region, stream;
};

/* The slices point into `arn`. Both are empty if it is malformed. */
struct trigger_kinesis_arn trigger_kinesis_arn(const char *arn);

#endif
