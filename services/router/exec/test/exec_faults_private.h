/* The faults of a router, and the functions that their files share. */
#ifndef TC_ROUTER_EXEC_TEST_FAULTS_PRIVATE_H
#define TC_ROUTER_EXEC_TEST_FAULTS_PRIVATE_H

#include "router/api/decode/api_decode.h"
#include "router/exec/test/exec_faults.h"
#include "router/exec/test/fault_images.h"
#include "router/exec/test/fault_rules.h"

/* It is created with the first rule, and lasts as long as the process. */
struct exec_faults {
    pthread_mutex_t lock; /* protects the rest, and each request's struct fault_request */
    struct fault_rules rules;
    struct fault_images images;
    uint64_t reset_count;
};

/* exec_faults.c */
/* Return the router's faults, locked. */
struct exec_faults *exec__faults_lock(struct exec *e);
void exec__faults_unlock(struct exec_faults *f);
bool exec__faults_have_rules(struct exec *e);
/* Like fault_rules_remove, but also drop the images once no rule can use them. */
size_t exec__faults_remove(struct exec *e, uint64_t id, struct tc_slice table);
/* Return true if a rule of this kind fires for the request's access to the table. */
bool exec__faults_fire(struct exec *e, struct fault_request *request, enum fault_kind kind,
                       const Tercet__Pb__TableDescriptor *d);
/* Return the latency that a rule adds to the request's access to the table, or 0. */
uint64_t exec__faults_latency_ns(struct exec *e, struct fault_request *request,
                                 const Tercet__Pb__TableDescriptor *d);
bool exec__faults_need_images(struct exec *e, const Tercet__Pb__TableDescriptor *d);
/* Keep the item that a write has just replaced, which is empty if it did not exist. */
void exec__faults_keep_image(struct exec *e, const Tercet__Pb__TableDescriptor *d,
                             struct tc_slice key, struct tc_slice old_item);
/* Reject the members that the shape lacks. DynamoDB's operations ignore them, but here a misspelled
 * name would silently widen a rule. */
bool exec__faults_check_members(struct api_decoder *d, const struct api_shape *shape);

/* exec_fault_delay.c */
struct exec_delay {
    struct exec *exec;
    /* Receives TC_EUNAVAILABLE if a reset or the router's stop has ended the wait. The request must
     * then fail, or it would write into the next test's tables. It may free the struct. */
    void (*done)(struct exec_delay *delay, tc_err err);
    void *user;
    /* The remaining fields are private. */
    struct route_call call;
    struct tc_buf key;
    uint64_t until_ns;
    uint64_t reset_count;
};
void exec__delay(struct exec_delay *delay, uint64_t delay_ns);

/* exec_fault_drain.c: waits until no partition of a table has an item of some kind. It passes over
 * the keys once, so concurrent writes do not keep it from ending. */
struct exec_drain {
    struct route *route;
    uint64_t table_id;
    /* A program that selects the items. If it is empty, they are the items whose changes have not
     * reached the global indexes. */
    struct tc_slice filter;
    /* Receives a storage error, or TC_ETIMEOUT after EXEC_DEADLINE_MS without progress. It may run
     * before exec__drain returns, and may free the struct. */
    void (*done)(struct exec_drain *drain, tc_err err);
    void *user;
    /* The remaining fields are private. */
    struct route_call call;
    struct tc_buf at;   /* the keys before this one are done */
    uint32_t remaining; /* items of the current page, at the latest poll */
    uint64_t deadline_ns;
};
void exec__drain(struct exec_drain *drain);

/* exec_fault_timing.c */
/* Return true if a test has set an index lag for the table. */
bool exec__indexes_lag(const Tercet__Pb__TableDescriptor *d);
/* Add the member "Tables" to the response, with each table whose timing a test has changed, and
 * complete it. */
void exec__faults_list_timing(struct exec_op *op);
/* Restore the timing of the table, or of all tables if the name is empty. Then complete the op. */
void exec__faults_restore_timing(struct exec_op *op, struct tc_slice table);

#endif
