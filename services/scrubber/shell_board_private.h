/* The internal state of the result board. */
#ifndef TC_SERVICES_SCRUBBER_SHELL_BOARD_PRIVATE_H
#define TC_SERVICES_SCRUBBER_SHELL_BOARD_PRIVATE_H

#include "base/buf.h"
#include "scrubber/shell_board.h"

#include <pthread.h>

enum {
    BOARD_DEPTHS = 2,
    BOARD_RECENT_COUNT_MAX = 64,
};

extern const char *const board_depth_names[BOARD_DEPTHS];

/* A recent finding, kept even after its group has become clean again. */
struct board_recent {
    uint64_t group_id;
    uint64_t ms;
    Tercet__Pb__ScrubFinding *finding;
};

struct board_row {
    uint64_t group_id;
    uint64_t posted; /* sequence number at which the row was last updated or kept; 0: released */
    Tercet__Pb__ScrubGroup *last[BOARD_DEPTHS]; /* by enum scrub_depth; NULL: none yet */
    bool is_first[BOARD_DEPTHS];                /* the group had no result before this one */
    uint32_t archive_failures; /* consecutive deep scrubs that failed to snapshot or trim */
    bool regions_differ;       /* stays set until a comparison is clean */
};

struct board_job {
    const char *kind; /* a static string; "": no job */
    char table[256];
    uint64_t began_ms;
};

struct board {
    pthread_mutex_t lock;
    struct board_row *rows; /* ascending group_id */
    size_t count, max;
    uint64_t posted;                                    /* the last sequence number used */
    struct board_recent recent[BOARD_RECENT_COUNT_MAX]; /* a ring buffer */
    uint64_t recent_count; /* total number of findings added to the ring */
    struct tc_buf problem;
    struct board_job job;
    size_t scrubbers;
    size_t due_count;
    uint64_t due_since_ms;
    _Atomic uint64_t not_compared_since_ns; /* monotonic; 0: every comparison has run */
    uint64_t passes[BOARD_DEPTHS];
    size_t posts; /* results since the gauges were last recomputed */
    struct scrubber_metrics *metrics;
};

#endif
