/* Sends puts and deletes to a table's partitions, many at a time and at a limited rate.
 *
 * The requests are the same as a router's. Each is retried with its request ID until a leader has
 * applied or rejected it. Puts of the same key are applied in the order in which they were added.
 *
 * One thread uses the writer, and all callbacks run on that thread. It keeps `window` puts and
 * their responses in memory.
 */
#ifndef TC_RESTORE_WRITER_WRITER_H
#define TC_RESTORE_WRITER_WRITER_H

#include "restore/writer/leaders.h"

enum {
    BULK_WINDOW_MAX = 256,
};

struct bulk_put {
    size_t object;
    uint64_t index;
    Tercet__Pb__ItemRequest *request; /* without a group and an epoch */
};

struct bulk_writer_config {
    struct rpc *rpc;
    uint64_t table_id;
    size_t window;        /* 1 to BULK_WINDOW_MAX */
    uint64_t units_per_s; /* write units of the table and its indexes; 0: no limit */
    /* Called before each request. May block. Returning false fails the writer with TC_ECLOSED. */
    bool (*may_send)(void *user);
    /* Query the nodes, at the start and when routes fail. An error fails the writer. */
    tc_err (*query_nodes)(void *user, struct scrub_nodes *ret_nodes);
    /* Report a put's result: TC_OK, TC_ECONDITION, or TC_EINVAL if the leader rejected the item. An
     * error fails the writer. */
    tc_err (*done)(void *user, const struct bulk_put *put, tc_err result,
                   const Tercet__Pb__ItemReply *reply);
    /* Return the write units that a put used in indexes. Called after `done`. May be NULL if there
     * is no limit. */
    uint64_t (*index_units)(void *user, const Tercet__Pb__ItemReply *reply);
    void *user;
};

struct bulk_writer;

struct bulk_writer *bulk_writer_new(const struct bulk_writer_config *config);
/* Unfinished puts may still be applied, and are not reported. */
void bulk_writer_free(struct bulk_writer *w);

/* After an error of the next two functions, the writer can only be freed.
 *    Errors   TC_ECLOSED, those of the callbacks, and the last error of the puts if none of them
 * has finished for 20 seconds */

/* Wait for room in the window, then copy and send the put. */
TC_MUST_USE tc_err bulk_writer_add(struct bulk_writer *w, const struct bulk_put *put);
/* Wait until every put has been reported. */
TC_MUST_USE tc_err bulk_writer_drain(struct bulk_writer *w);

/* Return the write units that a put used in the table itself. */
uint64_t bulk_table_units(const struct bulk_put *put, const Tercet__Pb__ItemReply *reply);

#endif
