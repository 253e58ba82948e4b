#include "daemon/metrics/metrics_private.h"

#include "base/alloc.h"
#include "base/assert.h"

enum {
    KEY_BYTES_MAX = DAEMON_LABELS_MAX * (DAEMON_LABEL_BYTES_MAX + 1)
};

struct daemon_metrics *daemon_metrics_new(void) {
    return tc_calloc(1, sizeof(struct daemon_metrics));
}

static struct daemon_metric *series_new(struct daemon_family *f) {
    struct daemon_metric *s = tc_calloc(1, sizeof *s);
    s->row = f->row;
    s->family = f;
    if (f->row->kind == DAEMON_METRIC_HISTOGRAM)
        s->buckets = tc_calloc(DAEMON_HISTOGRAM_BUCKETS, sizeof s->buckets[0]);
    return s;
}

static size_t label_count(const char *labels) {
    if (labels[0] == '\0')
        return 0;
    size_t count = 1;
    for (const char *c = labels; *c; c++)
        count += *c == ',';
    return count;
}

static struct daemon_family *family_new(const char *module, const struct daemon_metric_row *row) {
    struct daemon_family *f = tc_calloc(1, sizeof *f);
    f->row = row;
    f->module = module;
    f->label_count = label_count(row->labels);
    TC_ASSERT(f->label_count <= DAEMON_LABELS_MAX);
    f->plain = series_new(f);
    pthread_mutex_init(&f->lock, NULL);
    return f;
}

void daemon_metrics_add(struct daemon_metrics *m, struct daemon_metric_table table, void *values) {
    for (size_t i = 0; i < table.count; i++) {
        const struct daemon_metric_row *row = &table.rows[i];
        struct daemon_family *f = family_new(table.module, row);
        *(struct daemon_metric **)(void *)((char *)values + row->offset) = f->plain;
        *(m->last ? &m->last->next : &m->first) = f;
        m->last = f;
    }
}

static void series_free(struct daemon_metric *s) {
    for (size_t i = 0; i < DAEMON_LABELS_MAX; i++)
        free((char *)(uintptr_t)s->labels[i]);
    free(s->buckets);
    free(s);
}

void daemon_metrics_free(struct daemon_metrics *m) {
    struct daemon_family *next = NULL;
    for (struct daemon_family *f = m ? m->first : NULL; f; f = next) {
        next = f->next;
        struct daemon_metric *next_series = NULL;
        for (struct daemon_metric *s = f->first; s; s = next_series) {
            next_series = s->next;
            series_free(s);
        }
        series_free(f->plain);
        tc_map_deinit(&f->by_labels);
        pthread_mutex_destroy(&f->lock);
        free(f);
    }
    free(m);
}

/* The key is both values separated by a NUL, so that different pairs never share a key. */
static struct tc_slice make_key(const struct daemon_family *f, const char *first,
                                const char *second, char key[KEY_BYTES_MAX]) {
    size_t len = strnlen(first, DAEMON_LABEL_BYTES_MAX);
    memcpy(key, first, len);
    key[len++] = '\0';
    if (f->label_count > 1) {
        size_t second_len = strnlen(second, DAEMON_LABEL_BYTES_MAX);
        memcpy(key + len, second, second_len);
        len += second_len;
    }
    return tc_slice(key, len);
}

static void drop_at(struct daemon_family *f, struct daemon_metric **at) {
    struct daemon_metric *s = *at;
    char key[KEY_BYTES_MAX];
    tc_map_del(&f->by_labels, make_key(f, s->labels[0], s->labels[1], key));
    *at = s->next;
    f->series_count--;
    series_free(s);
}

/* Evict an idle series to make room for a new one. Returns false if all are in use. */
static bool drop_idle(struct daemon_family *f) {
    for (struct daemon_metric **at = &f->first; *at; at = &(*at)->next)
        if (!(*at)->given && (*at)->idle_exports >= DAEMON_SERIES_IDLE_EXPORTS) {
            drop_at(f, at);
            return true;
        }
    return false;
}

static struct daemon_metric *find_or_add(struct daemon_family *f, const char *first,
                                         const char *second, size_t count_max) {
    char text[KEY_BYTES_MAX];
    struct tc_slice key = make_key(f, first, second, text);
    struct daemon_metric *s = tc_map_get(&f->by_labels, key);
    if (s || (f->series_count >= count_max && !drop_idle(f)))
        return s;
    s = series_new(f);
    s->labels[0] = tc_strndup(first, DAEMON_LABEL_BYTES_MAX);
    s->labels[1] = f->label_count > 1 ? tc_strndup(second, DAEMON_LABEL_BYTES_MAX) : NULL;
    s->next = f->first;
    f->first = s;
    f->series_count++;
    tc_map_put(&f->by_labels, key, s);
    return s;
}

/* The caller holds the family's lock. */
static struct daemon_metric *series_of(struct daemon_family *f, const char *first,
                                       const char *second) {
    TC_ASSERT(f->label_count > 0 && first != NULL);
    TC_ASSERT(TC_IMPLIES(f->label_count > 1, second != NULL));
    struct daemon_metric *s = find_or_add(f, first, second, DAEMON_SERIES_MAX - 1);
    if (s)
        return s;
    s = find_or_add(f, "other", "other", DAEMON_SERIES_MAX); /* the last slot is reserved for it */
    TC_ASSERT(s != NULL);
    s->given = true;
    return s;
}

struct daemon_metric *daemon_metric_with(struct daemon_metric *family, const char *first,
                                         const char *second) {
    struct daemon_family *f = family->family;
    pthread_mutex_lock(&f->lock);
    struct daemon_metric *s = series_of(f, first, second);
    s->given = true;
    pthread_mutex_unlock(&f->lock);
    return s;
}

void daemon_metric_add_in(struct daemon_metric *family, const char *first, const char *second,
                          uint64_t count) {
    struct daemon_family *f = family->family;
    pthread_mutex_lock(&f->lock);
    daemon_metric_add(series_of(f, first, second), count);
    pthread_mutex_unlock(&f->lock);
}

void daemon_metric_observe_in(struct daemon_metric *family, const char *first, const char *second,
                              uint64_t value) {
    struct daemon_family *f = family->family;
    pthread_mutex_lock(&f->lock);
    daemon_metric_observe(series_of(f, first, second), value);
    pthread_mutex_unlock(&f->lock);
}

void daemon_metric_set_in(struct daemon_metric *family, const char *first, const char *second,
                          int64_t value) {
    struct daemon_family *f = family->family;
    pthread_mutex_lock(&f->lock);
    struct daemon_metric *s = find_or_add(f, first, second, DAEMON_SERIES_MAX);
    if (s) {
        daemon_metric_set(s, value);
        s->set = true;
    }
    pthread_mutex_unlock(&f->lock);
}

void daemon_metric_sweep(struct daemon_metric *family) {
    struct daemon_family *f = family->family;
    pthread_mutex_lock(&f->lock);
    for (struct daemon_metric **at = &f->first; *at;) {
        if (!(*at)->set && !(*at)->given) {
            drop_at(f, at);
            continue;
        }
        (*at)->set = false;
        at = &(*at)->next;
    }
    pthread_mutex_unlock(&f->lock);
}

void daemon_metric_set_read(struct daemon_metric *m, int64_t (*read)(void *user), void *user) {
    TC_ASSERT(m->row->kind != DAEMON_METRIC_HISTOGRAM);
    m->read_user = user;
    __atomic_store_n(&m->read, read, __ATOMIC_RELEASE);
}

void daemon_metric_observe(struct daemon_metric *h, uint64_t value) {
    TC_ASSERT(h->buckets != NULL);
    size_t bucket = tc_histogram_bucket(value, DAEMON_HISTOGRAM_BUCKETS);
    __atomic_fetch_add(&h->buckets[bucket], 1, __ATOMIC_RELAXED);
    __atomic_fetch_add(&h->value, value, __ATOMIC_RELAXED);
}

uint64_t daemon_metric_count(const struct daemon_metric *h) {
    uint64_t count = 0;
    for (size_t i = 0; i < DAEMON_HISTOGRAM_BUCKETS; i++)
        count += __atomic_load_n(&h->buckets[i], __ATOMIC_RELAXED);
    return count;
}

uint64_t daemon_metric_quantile(const struct daemon_metric *h, uint32_t permille) {
    TC_ASSERT(permille <= 1000);
    uint64_t count = daemon_metric_count(h);
    uint64_t rank = (count * permille + 999) / 1000, seen = 0;
    if (count == 0)
        return 0;
    for (size_t i = 0; i < DAEMON_HISTOGRAM_BUCKETS; i++) {
        seen += __atomic_load_n(&h->buckets[i], __ATOMIC_RELAXED);
        if (seen >= rank && seen > 0)
            return tc_histogram_end(i) - 1;
    }
    return tc_histogram_end(DAEMON_HISTOGRAM_BUCKETS - 1);
}
