/* The state of a BatchGetItem or BatchWriteItem request. */
#ifndef TC_ROUTER_EXEC_BATCH_H
#define TC_ROUTER_EXEC_BATCH_H

#include "router/exec/indexes/exec_index.h"

enum {
    BATCH_RESPONSE_BYTES_MAX = 16 * 1024 * 1024, /* counted as by item_size_bytes */
};

enum part_state {
    PART_UNPROCESSED,
    PART_DONE
};

struct part {
    struct batch *batch;
    size_t table_index;
    size_t item_index;
    struct tc_buf key;
    struct tc_buf item; /* the item that was read */
    uint64_t checksum;  /* of the ItemReply that carried it */
    bool found;
    bool no_memory; /* with TC_EBUSY: the item was read, and the router had no room for it */
    enum part_state state;
    tc_err err;
    char *message;                 /* malloc'd text of storage's error, or NULL */
    struct exec_throttle throttle; /* with TC_ETHROTTLED */
    uint64_t cost_mu;
    uint64_t *index_costs; /* malloc'd array of INDEX_DEFS_MAX, if a write changed indexes */
    uint64_t collection_bytes;
    struct route_call call;
};

struct batch_table {
    struct tc_slice name;
    struct route_table *table;
    struct tc_buf projection;
    bool consistent;
    size_t item_count;
};

struct batch {
    struct exec_op *op;
    bool write;
    struct batch_table *tables;
    size_t table_count;
    size_t table_at; /* the table being looked up */
    struct part *parts;
    size_t part_count;
    size_t pending;      /* atomic */
    uint64_t read_bytes; /* total size of the items received so far; atomic */
};

const struct api_batch_get_table *exec__batch_get_table(const struct batch *b, size_t i);
const struct api_batch_write_table *exec__batch_write_table(const struct batch *b, size_t i);
const struct api_write_request *exec__batch_write_of(const struct part *p);

/* exec_batch_response.c: write the response, after every part has finished. */
/* Returns false if an item is invalid or does not match its checksum. */
bool exec__batch_respond_get(struct batch *b);
void exec__batch_respond_write(struct batch *b);

#endif
