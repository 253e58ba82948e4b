/* The state of a SearchVectors request (docs/internals/protocols/vectors.md). exec_search.c plans
 * it, exec_search_calls.c collects the hits, and exec_search_response.c responds. */
#ifndef TC_ROUTER_EXEC_SEARCH_H
#define TC_ROUTER_EXEC_SEARCH_H

#include "engine/vector/hits.h"
#include "router/api/search/api_search.h"
#include "router/exec/indexes/exec_index.h"

#include <pthread.h>

struct exec_search {
    struct exec_op *op;
    const struct api_search *in;
    const struct expr_node *condition; /* may be NULL */
    struct exec_index index;
    struct tc_buf prefix; /* of the keys with the HASH value; empty if the index has no HASH */
    Tercet__Pb__VectorSearch request;

    pthread_mutex_t lock;        /* protects the fields below while there are holders */
    size_t holders;              /* the calls in flight, and the threads that may start more */
    struct search_span *waiting; /* key ranges that have not been sent */
    size_t running, running_max; /* calls */
    size_t replies;
    size_t request_bytes;
    size_t hit_bytes_max;  /* the largest hit so far */
    size_t reserved_bytes; /* of the router's response memory */
    uint64_t examined_bytes;
    struct vector_hits hits;
    Tercet__Pb__RangeReply merged; /* refers to the hits, and has their checksum */
    tc_err err;                    /* the first failure; TC_ENOMEM: no response memory */
};

/* Check s->condition against the index, and set s->prefix and the request's filter.
 *    Errors  TC_EINVAL  op->diag says why */
TC_MUST_USE tc_err exec__search_compile(struct exec_search *s);
/* Search all keys with s->prefix, and call exec__search_respond when no call is left in flight. */
void exec__search_run(struct exec_search *s);
/* Charge for the search, and respond with its hits or with s->err. */
void exec__search_respond(struct exec_search *s);

#endif
