/* request: signed DynamoDB requests for the load generator, built into a buffer ready to send. */
#ifndef TC_BENCH_MACRO_REQUEST_H
#define TC_BENCH_MACRO_REQUEST_H

#include "base/buf.h"
#include "http/sigv4/sigv4.h"

enum request_op {
    REQUEST_GET,
    REQUEST_GET_EVENTUAL,
    REQUEST_PUT,
    REQUEST_QUERY, /* the ten items of one partition key */
    REQUEST_TRANSACT_PUT,
    REQUEST_TRANSACT_GET,
    REQUEST_BATCH_PUT, /* key n stands for the 25 items from 25 n on */
    REQUEST_BATCH_DELETE,
    REQUEST_SELECT, /* REQUEST_GET in PartiQL, with the partition key as a parameter */
    REQUEST_SELECT_LITERAL,
};

struct request_shape {
    const char *host; /* "127.0.0.1:8000" */
    const char *table;
    uint32_t item_bytes; /* payload attribute's length */
    bool ranged;         /* the table has a sort key, with ten items per partition key */
    uint32_t actions;    /* per transaction */
    uint64_t keys;       /* number of keys over which a transaction's items are spread; if ranged,
                            the items are consecutive */
    uint64_t token;      /* ClientRequestToken of a write transaction; 0: none */
    const char *credentials; /* ID:SECRET[:SESSION-TOKEN] */
};

/* Append the partition key with this number. */
void request_append_name(struct tc_buf *out, uint64_t key);
/* Append one complete HTTP request for the key with this number. */
void request_append(struct tc_buf *out, struct sigv4 *signer, const struct request_shape *shape,
                    enum request_op op, uint64_t key, uint64_t now_s);

#endif
