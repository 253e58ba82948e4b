/* disk: tracks the health of a store's disk and decides what the store must stop doing.
 *
 * The inputs are disk usage, the duration of log writes, and write or sync errors. A slow disk is
 * treated like a failing one: the store transfers its leaderships and eventually drains its
 * replicas.
 *
 * The module does no I/O, allocates nothing and never blocks. The caller passes in all times. They
 * are monotonic nanoseconds, except for the times of disk errors, which use the wall clock because
 * they are compared across restarts.
 *
 * Disk usage has three levels (enum disk_fill). A level begins when usage reaches its threshold. To
 * avoid flapping, it ends only when usage falls two percentage points below that threshold. No
 * level applies while at least `ample_bytes` are free, because even the last five percent of a
 * large disk is plenty of space.
 *
 * Latency is evaluated per time window. A write is slow if it takes at least `slow_write_ns`. The
 * disk counts as slow once slow writes take up half of a window, and recovers once they take up
 * less than a tenth of a window.
 */
#ifndef TC_CORE_DISK_H
#define TC_CORE_DISK_H

#include "base/err.h"
#include "base/slice.h"

enum {
    DISK_ERRORS_MAX = 8, /* errors remembered; a new one replaces the oldest */
    DISK_ERRORS_DRAIN = 2,
    DISK_HYSTERESIS_PERMILLE = 20,
    DISK_RECORD_BYTES_MAX = 2 + 8 * DISK_ERRORS_MAX,
};

/* An error counts for one day. */
#define DISK_ERROR_NS UINT64_C(86400000000000)

enum disk_fill {
    DISK_ROOMY,
    DISK_NO_REPLICAS, /* accepts no new replicas */
    DISK_NO_LEADERS,  /* also leads no group that another node can lead */
    DISK_NO_WRITES,   /* also rejects user writes, except deletes */
};

struct disk_options {
    uint32_t no_replicas_permille; /* 850: disk usage; the three limits ascend, up to 1000 */
    uint32_t no_leaders_permille;  /* 900 */
    uint32_t no_writes_permille;   /* 950 */
    uint64_t ample_bytes;          /* 16 GiB */
    uint64_t slow_write_ns;        /* 200 ms */
    uint64_t slow_window_ns;       /* 10 s */
    uint64_t slow_drain_ns;        /* 10 min: the store drains itself after being slow this long */
};

struct disk {
    struct disk_options options;
    enum disk_fill fill;
    uint64_t used_permille;
    uint64_t write_ns;   /* start of the write in flight; 0 if none */
    uint64_t counted_ns; /* that write has been added to slow_ns up to this time */
    uint64_t excused_ns; /* CPU wait time already subtracted from that write */
    uint64_t window_ns;  /* start of the current window; 0 before the first call */
    uint64_t slow_ns;    /* time spent in slow writes during this window */
    bool slow;
    uint64_t slow_since_ns;
    uint64_t errors[DISK_ERRORS_MAX]; /* wall clock, oldest first */
    size_t error_count;
};

struct disk_options disk_options_default(void);
bool disk_options_sound(const struct disk_options *o);
void disk_init(struct disk *d, const struct disk_options *options);

/* Report the disk usage. Ignored if total_bytes is 0 (unknown). */
void disk_space(struct disk *d, uint64_t total_bytes, uint64_t free_bytes);

/* Report the start and the end of a log write. Only one write may be in flight. `starved_ns` is the
 * time that the writing threads have spent waiting for a CPU or doing other work since the write
 * began. That time is subtracted so that a busy machine is not mistaken for a slow disk. */
void disk_write_began(struct disk *d, uint64_t now_ns);
void disk_write_ended(struct disk *d, uint64_t now_ns, uint64_t starved_ns);
/* Evaluate the window if it has ended. Call about once a second. */
void disk_tick(struct disk *d, uint64_t now_ns, uint64_t starved_ns);
/* Return how long the current write has been in flight; 0 if there is none. */
uint64_t disk_outstanding_ns(const struct disk *d, uint64_t now_ns);

/* ---- errors, persisted across restarts
 *
 * Record format: u8 version = 1 | u8 count | count x u64 wall clock in ns, oldest first */

void disk_error(struct disk *d, uint64_t wall_ns);
/* Return the number of errors within the last day. */
size_t disk_errors(const struct disk *d, uint64_t wall_ns);
/* Return the number of bytes written. */
size_t disk_record_encode(const struct disk *d, uint8_t to[DISK_RECORD_BYTES_MAX]);
/* Merge a stored record's errors into `d`.
 *   Errors  TC_ECORRUPT  the record is invalid; nothing was added */
TC_MUST_USE tc_err disk_record_decode(struct disk *d, struct tc_slice record);

/* ---- verdict */

bool disk_takes_replicas(const struct disk *d, uint64_t now_ns, uint64_t wall_ns);
bool disk_may_lead(const struct disk *d, uint64_t now_ns, uint64_t wall_ns);
bool disk_takes_writes(const struct disk *d);
/* Return why the store should be drained, or NULL if it need not be. */
const char *disk_drain(const struct disk *d, uint64_t now_ns, uint64_t wall_ns);
const char *disk_fill_name(enum disk_fill fill);

bool disk_check(const struct disk *d);

#endif
