/* Records of the system tables (engine/system/system.h): one is read, written or deleted, on the
 * condition of its version. done is called with op as the call's user. */
#ifndef TC_ROUTER_EXEC_RECORD_H
#define TC_ROUTER_EXEC_RECORD_H

#include "router/exec/exec_private.h"

#include "engine/system/system.h"
#include "router/api/api_arn.h"

typedef void (*exec_call_done)(struct route_call *c, tc_err err, const ProtobufCMessage *reply,
                               const Tercet__Pb__Partition *partition);

/* name is copied; delay_ns: to wait before. */
void exec__record_read(struct exec_op *op, const char *kind, struct tc_slice name,
                       exec_call_done done, uint64_t delay_ns);
/* The record that an answer to a read holds, which borrows from it, and whether there is one.
 *   Errors  TC_ECORRUPT  it is no record; those of the call
 */
TC_MUST_USE tc_err exec__record_take(tc_err err, const ProtobufCMessage *message,
                                     struct system_record *ret_record, bool *ret_found);
/* Write the packed message as that version if the stored one is `expected`, 0 for none; otherwise
 * done gets TC_ECONDITION. delay_ns: to wait before. */
void exec__record_write(struct exec_op *op, const char *kind, struct tc_slice name,
                        uint64_t version, uint64_t expected, const ProtobufCMessage *message,
                        exec_call_done done, uint64_t delay_ns);
void exec__record_delete(struct exec_op *op, const char *kind, struct tc_slice name,
                         uint64_t expected, exec_call_done done);

/* exec_record_walk.c: the records of a kind in order of name. It lives in the request's memory; an
 * error completes the op. */
struct exec_walk {
    struct exec_op *op;
    const char *kind;
    bool newest_first;     /* by falling names */
    struct tc_slice after; /* begin behind this name; empty: with the first */
    uint32_t limit;        /* records in one request; 0: as many as one answer takes */
    void *user;
    tc_err (*visit)(struct exec_walk *w, const struct system_record *r);
    bool enough; /* set by visit: it was the last one */
    void (*end)(struct exec_walk *w);
};
void exec__records_walk(struct exec_walk *w);

/* exec_record_list.c: a page of one kind in order of name, shown in an answer that has begun. */
struct exec_records {
    const char *kind;
    bool newest_first;     /* by falling names */
    struct tc_slice after; /* begin behind this name; empty: with the first */
    size_t wanted;
    /* Append the record to the answer; false: it does not belong there, and nothing was. */
    bool (*show)(struct exec_op *op, const struct system_record *r);
    /* End the answer and complete, or go on. last: the name of the last one shown, if there are
     * more; else empty. */
    void (*end)(struct exec_op *op, struct tc_slice last);
};
void exec__records_list(struct exec_op *op, const struct exec_records *records);
/* Look through all records of a kind for the newest that matches, and go on with it, or NULL. It is
 * in the request's memory. It uses the op's errand. */
struct exec_search {
    const char *kind;
    bool (*match)(struct exec_op *op, const struct system_record *r);
    void (*then)(struct exec_op *op, const struct system_record *r);
};
void exec__record_search(struct exec_op *op, const struct exec_search *search);

/* The record of a backup, export or import by its ARN, which `then` borrows; found NULL: there is
 * none. arn: taken apart, of the text. It uses the op's errand. */
typedef void (*exec_found)(struct exec_op *op, const struct api_arn *arn,
                           const struct system_record *found);
void exec__record_by_arn(struct exec_op *op, const char *kind, struct tc_slice text,
                         exec_found then);

/* A new record's name, "<created_ms>-<8 hex digits>", in the request's memory. */
struct tc_slice exec__record_id(struct exec_op *op, uint64_t created_ms, uint32_t digits);
/* When that was. */
uint64_t exec__record_created_ms(struct tc_slice id);
/* Digits for such a name; never 0: those are of system backups. */
uint32_t exec__any_digits(void);

#endif
