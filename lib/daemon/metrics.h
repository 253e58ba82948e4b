/* Daemon metrics, declared in one X-macro table per module and exported in Prometheus text format.
 *
 * Each row is X(kind, name, unit, labels, help):
 *   kind    COUNTER, GAUGE or HISTOGRAM
 *   name    exported as tercet_<module>_<name>; counters end in _total
 *   unit    "seconds" (recorded in ns), "units" (recorded in thousandths), "bytes", or ""
 *   labels  "" or up to two names, such as "table,op"; never item keys or other unbounded values
 *   help    one line that makes sense on its own, as it also appears in the metrics reference
 *
 *   #define CANARY_METRICS(X) X(COUNTER, probes_total, "", "router", "probes started")
 *   DAEMON_METRICS(canary_metrics, "canary", CANARY_METRICS)
 *
 * This defines struct canary_metrics, with one pointer per row, and canary_metrics_table().
 *
 * A row with labels is a family of series. daemon_metric_with finds the series for given label
 * values; it takes a lock and computes a hash, so cache the pointer on hot paths. A family has at
 * most DAEMON_SERIES_MAX series, and further label values are counted as "other".
 *
 * Threads: recording is a relaxed atomic add and is safe on any thread.
 *
 * Memory: once a caller has obtained a pointer to a series, that series lives until
 * daemon_metrics_free. Any other series may be evicted to make room for a new one once its value
 * has stayed the same for DAEMON_SERIES_IDLE_EXPORTS exports. Eviction is needed because tables are
 * created and deleted over time.
 */
#ifndef TC_DAEMON_METRICS_H
#define TC_DAEMON_METRICS_H

#include "base/buf.h"
#include "base/err.h"

enum {
    DAEMON_SERIES_MAX = 512,
    DAEMON_SERIES_IDLE_EXPORTS = 240, /* one hour at a scrape interval of 15 s */
    DAEMON_LABELS_MAX = 2,
    DAEMON_LABEL_BYTES_MAX = 256,
    DAEMON_HISTOGRAM_BUCKETS = 192, /* 4 per power of two, up to 2^48 */
};

enum daemon_metric_kind {
    DAEMON_METRIC_COUNTER,
    DAEMON_METRIC_GAUGE,
    DAEMON_METRIC_HISTOGRAM,
};

struct daemon_metric_row {
    enum daemon_metric_kind kind;
    const char *name;
    const char *unit;
    const char *labels;
    const char *help;
    size_t offset; /* offset of the pointer in the module's struct */
};

struct daemon_metric_table {
    const char *module;
    const struct daemon_metric_row *rows;
    size_t count;
};

/* One series. If the row has labels, this is a handle for the family, to be passed only to the
 * functions that take label values. */
struct daemon_metric {
    const struct daemon_metric_row *row;
    struct daemon_family *family;
    uint64_t value;              /* a counter, a gauge in two's complement, or a histogram's sum */
    uint64_t *buckets;           /* only for histograms */
    int64_t (*read)(void *user); /* if not NULL, computes the value at each export */
    void *read_user;
    const char *labels[DAEMON_LABELS_MAX];
    bool given;            /* a caller may hold its pointer, so it is never evicted */
    bool set;              /* was set since the last sweep */
    uint64_t exported;     /* value at the last export */
    uint32_t idle_exports; /* exports since the value last changed */
    struct daemon_metric *next;
};

#define DAEMON_METRIC_FIELD(kind, name, unit, labels, help) struct daemon_metric *name;
#define DAEMON_METRIC_ROW(kind, name, unit, labels, help)                                          \
    {DAEMON_METRIC_##kind, #name, unit, labels, help, offsetof(daemon_metric_self, name)},
#define DAEMON_METRICS(type, module_text, TABLE)                                                   \
    struct type {                                                                                  \
        TABLE(DAEMON_METRIC_FIELD)                                                                 \
    };                                                                                             \
    static inline struct daemon_metric_table type##_table(void) {                                  \
        typedef struct type daemon_metric_self;                                                    \
        static const struct daemon_metric_row rows[] = {TABLE(DAEMON_METRIC_ROW)};                 \
        return (struct daemon_metric_table){module_text, rows, sizeof rows / sizeof rows[0]};      \
    }

struct daemon_metrics;

struct daemon_metrics *daemon_metrics_new(void);
void daemon_metrics_free(struct daemon_metrics *m);
/* Create the rows' metrics and store their pointers in `values`, the struct that the table
 * describes. */
void daemon_metrics_add(struct daemon_metrics *m, struct daemon_metric_table table, void *values);
/* Return the series with these label values. `second` is ignored if the row has one label. */
struct daemon_metric *daemon_metric_with(struct daemon_metric *family, const char *first,
                                         const char *second);
/* Record a value in the series with these label values. */
void daemon_metric_add_in(struct daemon_metric *family, const char *first, const char *second,
                          uint64_t count);
void daemon_metric_observe_in(struct daemon_metric *family, const char *first, const char *second,
                              uint64_t value);
/* For gauges of objects that can disappear: set the gauge of every current object, then call
 * daemon_metric_sweep to remove the series that were not set. Series beyond DAEMON_SERIES_MAX are
 * omitted. */
void daemon_metric_set_in(struct daemon_metric *family, const char *first, const char *second,
                          int64_t value);
void daemon_metric_sweep(struct daemon_metric *family);
/* Append all metrics in Prometheus text format 0.0.4. */
void daemon_metrics_text(struct daemon_metrics *m, struct tc_buf *ret_text);
/* Append the samples without HELP and TYPE lines. Per-table counters and histograms are omitted,
 * because there can be very many. */
void daemon_metrics_samples(struct daemon_metrics *m, bool with_gauges, struct tc_buf *ret_text);
/* Append the tab-separated table for --list-metrics: name, kind, unit, labels, help. */
void daemon_metrics_list(struct daemon_metrics *m, struct tc_buf *ret_text);

static inline void daemon_metric_add(struct daemon_metric *m, uint64_t count) {
    __atomic_fetch_add(&m->value, count, __ATOMIC_RELAXED);
}

static inline void daemon_metric_set(struct daemon_metric *m, int64_t value) {
    __atomic_store_n(&m->value, (uint64_t)value, __ATOMIC_RELAXED);
}

static inline uint64_t daemon_metric_value(const struct daemon_metric *m) {
    return __atomic_load_n(&m->value, __ATOMIC_RELAXED);
}

/* Compute a gauge or counter by calling `read` at each export. Calls are never concurrent. */
void daemon_metric_set_read(struct daemon_metric *m, int64_t (*read)(void *user), void *user);
/* Record one observation (ns for "seconds"). */
void daemon_metric_observe(struct daemon_metric *histogram, uint64_t value);
uint64_t daemon_metric_count(const struct daemon_metric *histogram);
/* Return the upper bound of the bucket that contains the quantile (990 for p99), or 0 if there are
 * no observations. */
uint64_t daemon_metric_quantile(const struct daemon_metric *histogram, uint32_t permille);

#endif
