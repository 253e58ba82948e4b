/* Reads, writes and deletes records in the system table (engine/system/system.h). Writes and
 * deletes are conditional on the record's version. When the callback `done` runs, the call's `user`
 * field points to the op. */
#ifndef TC_ROUTER_EXEC_RECORD_H
#define TC_ROUTER_EXEC_RECORD_H

#include "router/exec/exec_private.h"

#include "engine/system/system.h"
#include "schema/arn.h"

typedef void (*exec_call_done)(struct route_call *c, tc_err err, const ProtobufCMessage *reply,
                               const Tercet__Pb__Partition *partition);

/* Read a record after delay_ns. `name` is copied. */
void exec__record_read(struct exec_op *op, const char *kind, struct tc_slice name,
                       exec_call_done done, uint64_t delay_ns);
/* Decode the reply to a read. *ret_record points into the reply, and is set only if *ret_found.
 * Returns the call's error, or TC_ECORRUPT if the item is not a valid record. */
TC_MUST_USE tc_err exec__record_decode(tc_err err, const ProtobufCMessage *message,
                                       struct system_record *ret_record, bool *ret_found);
/* After `delay_ns`, store `message` with the version `version`, provided that the stored version is
 * `expected`. Pass 0 for `expected` if the record must not exist. If the condition fails, the
 * callback `done` receives TC_ECONDITION. */
void exec__record_write(struct exec_op *op, const char *kind, struct tc_slice name,
                        uint64_t version, uint64_t expected, const ProtobufCMessage *message,
                        exec_call_done done, uint64_t delay_ns);
void exec__record_delete(struct exec_op *op, const char *kind, struct tc_slice name,
                         uint64_t expected, exec_call_done done);

/* exec_record_walk.c: visit the records of one kind in name order. The struct must be in the
 * request's arena. An error completes the op, unless `failed` is set. */
struct exec_walk {
    struct exec_op *op;
    const char *kind;
    bool newest_first;     /* descending name order */
    struct tc_slice after; /* start after this name; empty: from the beginning */
    uint32_t limit;        /* records per storage call; 0: as many as fit */
    void *user;
    tc_err (*visit)(struct exec_walk *w, const struct system_record *r);
    bool enough; /* set by `visit` to stop the walk */
    void (*end)(struct exec_walk *w);
    void (*failed)(struct exec_walk *w); /* may be NULL */
};
void exec__records_walk(struct exec_walk *w);

/* exec_record_list.c: append one page of records, in name order, to a response that has been
 * started. */
struct exec_records {
    const char *kind;
    bool newest_first;     /* descending name order */
    struct tc_slice after; /* start after this name; empty: from the beginning */
    size_t wanted;
    /* Append the record to the response. Returns false, and appends nothing, if it is filtered
     * out. */
    bool (*show)(struct exec_op *op, const struct system_record *r);
    /* Called after the page. `last` is the name of the last record listed if more follow, and empty
     * otherwise. */
    void (*end)(struct exec_op *op, struct tc_slice last);
};
void exec__records_list(struct exec_op *op, const struct exec_records *records);
/* Search all records of one kind and call `then` with the newest match, or with NULL. The record is
 * in the request's arena. Overwrites op->substep. */
struct exec_search {
    const char *kind;
    bool (*match)(struct exec_op *op, const struct system_record *r);
    void (*then)(struct exec_op *op, const struct system_record *r);
};
void exec__record_search(struct exec_op *op, const struct exec_search *search);

/* Read the record of a backup, export or import by its ARN. The callback `then` receives the parsed
 * ARN and the record. The record is NULL if it does not exist, and is otherwise valid only during
 * the callback. Overwrites op->substep. */
typedef void (*exec_found)(struct exec_op *op, const struct api_arn *arn,
                           const struct system_record *found);
void exec__record_by_arn(struct exec_op *op, const char *kind, struct tc_slice text,
                         exec_found then);

/* Format a record id, "<created_ms>-<8 hex digits>", in the request's arena. */
struct tc_slice exec__record_id(struct exec_op *op, uint64_t created_ms, uint32_t digits);
/* Return the creation time encoded in a record id. */
uint64_t exec__record_created_ms(struct tc_slice id);
/* Return a random suffix for a record id. It is never 0, which is reserved for system backups. */
uint32_t exec__record_random_suffix(void);

#endif
