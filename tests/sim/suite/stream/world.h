/* world: the state and functions that the files of the streams scenario share. */
#ifndef TC_SIM_SUITE_STREAM_WORLD_H
#define TC_SIM_SUITE_STREAM_WORLD_H

#include "sim/suite/stream/consumer.h"
#include "sim/suite/stream/history.h"

enum {
    FLOW_TABLES = 2,
    FLOW_STREAMS_MAX = 16,
};

struct flow_table {
    const char *name;
    struct tc_prng prng;
    bool starts_with_stream;
    uint64_t switch_ns; /* when to disable or enable the stream; FEED_NEVER: not at all */
    uint64_t delete_ns;
    bool created, writable, deleted;
    bool wants_stream;
    bool settled;          /* the table is deleted, or ACTIVE with the stream that it should have */
    uint64_t requested_ns; /* when wants_stream was last set */
    struct feed *feed;     /* of the newest stream */
    struct feed_history history;
};

struct flow_stream {
    struct flow_table *table;
    struct feed *feed;
    struct feed_consumer *prompt; /* may be NULL */
    struct feed_consumer *late;
};

struct flow {
    struct flow_table tables[FLOW_TABLES];
    struct flow_stream streams[FLOW_STREAMS_MAX];
    size_t stream_count;
    uint32_t stamps;
};

extern struct flow flow;

/* owner.c: manage the table in the background until suite_clients_stop. */
void flow_owner_start(struct flow_table *t);
/* Start to disable and enable its stream. It stays enabled once the faults have ended. */
void flow_owner_switch_later(struct flow_table *t);
/* writer.c: write to the tables until suite_clients_stop. */
void flow_writers_start(struct suite *s);

#endif
