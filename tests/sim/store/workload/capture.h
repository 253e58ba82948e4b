/* Captures in the schemas of tables, and a reader that calls ReadLog at random replicas. */
#ifndef TC_SIM_STORE_CAPTURE_H
#define TC_SIM_STORE_CAPTURE_H

#include "base/prng.h"
#include "core/index/index.h"
#include "engine/store/store.h"

struct world;

/* A position that ReadLog has presented as committed. */
struct world_log_claim {
    uint32_t group;
    uint64_t index;
    uint64_t chain;
    bool has_row; /* the response also had the capture row at this index */
    uint64_t row_hash;
};

struct world_captures {
    struct tc_prng prng;
    struct index_capture wanted[INDEX_CAPTURES_MAX]; /* by the newest schema */
    size_t wanted_count;
    uint64_t last_id;
    struct tc_buf claims; /* struct world_log_claim[] */
};

/* Draw a change of the captures, if the swarm has any, and put them into a table's next schema. */
void world_capture_draw(struct world *w, struct index_schema *s);
/* Send one ReadLog, and schedule the next. */
void world_capture_read_next(struct world *w);
bool world_capture_owns(uint64_t token);
void world_capture_reply(struct world *w, const struct store_effect *e);

/* ---- check/changes.c */
/* Check the archived change lists and capture rows, and compare the claims with the archive. */
void world_capture_check(struct world *w);

#endif
