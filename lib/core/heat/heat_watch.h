/* heat_watch: finds the most frequently requested keys, even at low request rates.
 *
 * A ring of samples spans about the last minute, or up to HEAT_WATCH_AGE_S if there are few
 * requests. Each sample is weighted by the number of requests since the previous sample, so sums of
 * weights are request counts. Keys are truncated to HEAT_KEY_BYTES_MAX, and keys with the same
 * truncated prefix are reported as one.
 *
 * Recording costs 1 to 2 ns per request and about 20 ns per sample. There are a few samples per
 * second, or a few hundred in the first second of a burst.
 * The module does no I/O and allocates nothing, and the caller passes in the time. The struct takes
 * about 36 KB.
 */
#ifndef TC_CORE_HEAT_WATCH_H
#define TC_CORE_HEAT_WATCH_H

#include "core/heat/heat.h"

enum {
    HEAT_WATCH_AGE_S = 600, /* older samples are not reported */
    HEAT_WATCH_TOP_MAX = 10,
};

struct heat_watch_sample {
    uint32_t at_s;
    uint32_t requests; /* number of requests that this sample represents */
    uint8_t len;
    uint8_t key[HEAT_KEY_BYTES_MAX];
};

struct heat_watch {
    struct tc_prng prng;
    uint32_t now_s;
    uint32_t every;    /* average number of requests per sample */
    uint64_t requests; /* total so far */
    uint64_t due;      /* value of `requests` at which to take the next sample */
    uint64_t sampled;  /* value of `requests` at the last sample */
    uint64_t paced;    /* value of `requests` at the start of this second */
    uint64_t minute;   /* approximate number of requests in the previous minute */
    uint32_t count;    /* samples in the ring */
    uint32_t next;     /* position of the next sample, which replaces the oldest */
    struct heat_watch_sample at[HEAT_SAMPLES];
};

void heat_watch_init(struct heat_watch *w, uint64_t seed, uint32_t now_s);
/* Adapt the sampling rate to the request rate. Call at most once per second. */
void heat_watch_pace(struct heat_watch *w, uint32_t now_s);
void heat_watch_put(struct heat_watch *w, struct tc_slice key);

/* Record requests for a key. now_s is in seconds of any monotonic clock. */
static inline void heat_watch_note(struct heat_watch *w, struct tc_slice key, uint32_t requests,
                                   uint32_t now_s) {
    if (now_s != w->now_s)
        heat_watch_pace(w, now_s);
    w->requests += requests;
    if (w->requests >= w->due)
        heat_watch_put(w, key);
}

struct heat_watch_key {
    struct tc_slice key; /* points into the ring */
    uint64_t requests;
};

struct heat_watch_top {
    uint32_t seconds;  /* time span covered; 0 if there were no requests */
    uint64_t requests; /* total for all keys */
    struct heat_watch_key keys[HEAT_WATCH_TOP_MAX]; /* most requests first */
    size_t count;
};

/* Report the most requested keys. Keys are grouped by prefix: the callback `part` returns the
 * length of a key's prefix, or 0 to omit that key. */
void heat_watch_top(const struct heat_watch *w, uint32_t now_s, size_t (*part)(struct tc_slice key),
                    struct heat_watch_top *ret_top);

#endif
