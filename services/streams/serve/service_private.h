/* The state of the stream service, and helpers for its tasks. */
#ifndef TC_STREAMS_SERVE_SERVICE_PRIVATE_H
#define TC_STREAMS_SERVE_SERVICE_PRIVATE_H

#include "base/assert.h"
#include "base/minmax.h"
#include "base/mutant.h"
#include "proto/bytes.h"
#include "stream/state.h"
#include "streams/serve/cache.h"
#include "streams/serve/service.h"

#include <inttypes.h>

#define STREAM_ENABLING  TERCET__PB__CAPTURE_STATE__CAPTURE_ENABLING
#define STREAM_ENABLED   TERCET__PB__CAPTURE_STATE__CAPTURE_ENABLED
#define STREAM_DISABLING TERCET__PB__CAPTURE_STATE__CAPTURE_DISABLING
#define STREAM_DISABLED  TERCET__PB__CAPTURE_STATE__CAPTURE_DISABLED

enum {
    STREAM_MS_NS = 1000000,
    STREAM_WAIT_MS = 2, /* between looks at a read that another task is making */
};

/* A cached stream. `record` and `state` may be replaced whenever a task yields. */
struct stream {
    struct stream_name name;
    char table[SYSTEM_NAME_BYTES_MAX + 1];
    uint64_t capture_id;
    size_t users;

    Tercet__Pb__StreamRecord *record; /* NULL if it does not exist or has not been read */
    uint64_t version;
    struct stream_state state;
    uint64_t last_hash; /* of the last journal record, to notice a cluster restore */
    uint64_t refreshes_begun, refreshes_ended;
    tc_err refresh_err;

    bool maintained; /* stream_maintain checks it, and it stays cached */
    bool checking;
    bool urgent; /* a client is waiting for a change of its state */
    uint64_t due_ms, checked_ms;
    uint64_t unfinished_ms; /* since when its checks have not finished; 0: the last one did */
};

struct stream_service {
    struct stream_options options;
    struct tc_map streams; /* by name */
    struct stream_cache cache;
    struct stream_stats stats; /* only the counters are kept up to date */
};

/* Return the cached stream, which may be new and empty. Release it with stream__release. */
struct stream *stream__acquire(struct stream_service *s, const char *table, uint64_t capture_id);
void stream__release(struct stream_service *s, struct stream *stream);

void stream__set_problem(struct stream_task *t, tc_err err, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* Describe a failure, and evaluate to `err`. */
#define STREAM_FAIL(t, err, ...) (stream__set_problem((t), (err), __VA_ARGS__), (err))

/* These allocate in the task's arena. stream__unpack returns NULL for invalid bytes. */
void *stream__alloc(struct stream_task *t, size_t count, size_t size);
char *stream__strdup(struct stream_task *t, const char *text);
void *stream__unpack(struct stream_task *t, const ProtobufCMessageDescriptor *type,
                     struct tc_slice bytes);
void *stream__copy(struct stream_task *t, const ProtobufCMessage *message);

/* Read one system record. If it does not exist, *ret_record is zeroed. */
TC_MUST_USE tc_err stream__get_record(struct stream_task *t, const char *kind, const char *name,
                                      struct system_record *ret_record);
TC_MUST_USE tc_err stream__get_placement(struct stream_task *t, uint64_t group_id,
                                         struct system_record *ret_record);
TC_MUST_USE tc_err stream__read_records(struct stream_task *t, const char *kind, const char *first,
                                        const char *last, struct catalog_records *ret_records);
/* Errors include TC_ESTALE: the stored version is not `expected`. */
TC_MUST_USE tc_err stream__write_record(struct stream_task *t, const char *kind, const char *name,
                                        uint64_t expected, const ProtobufCMessage *message);

static inline uint64_t stream__mono_ms(const struct stream_task *t) {
    return t->env->mono_ms(t->user);
}

#endif
