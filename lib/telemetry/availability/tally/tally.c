#include "telemetry/availability/tally/tally.h"

#include "base/alloc.h"
#include "base/assert.h"
#include "base/sort.h"
#include "proto/bytes.h"

#define NAME_LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-()"
#define COUNT_MAX    (UINT64_C(1) << 43) /* can be multiplied by a million in 64 bits */

enum {
    NAME_BYTES_MAX = 255,
};

struct window {
    uint32_t number;
    struct availability_count count;
};

struct row {
    struct tc_buf windows; /* struct window, in the order of their numbers */
    char *table;           /* points into names */
    char names[];          /* the source and the table, each with a zero byte */
};

static struct window *windows_of(const struct row *r, size_t *ret_count) {
    *ret_count = r->windows.len / sizeof(struct window);
    return (struct window *)(void *)r->windows.data;
}

void availability_tally_deinit(struct availability_tally *t) {
    struct tc_slice key;
    void *row;
    for (size_t at = 0; tc_map_next(&t->rows, &at, &key, &row);) {
        tc_buf_deinit(&((struct row *)row)->windows);
        free(row);
    }
    tc_map_deinit(&t->rows);
    *t = (struct availability_tally){0};
}

/* ---- counting */

/* NULL if the row does not exist and may not be created. */
static struct row *find_row(struct availability_tally *t, const char *source, struct tc_slice table,
                            bool may_create) {
    char key[2 * (NAME_BYTES_MAX + 1)];
    size_t source_len = strnlen(source, NAME_BYTES_MAX);
    size_t table_len = table.len < NAME_BYTES_MAX ? table.len : NAME_BYTES_MAX;
    size_t len = source_len + 1 + table_len;
    memcpy(key, source, source_len);
    key[source_len] = '\0';
    memcpy(key + source_len + 1, table.data, table_len);
    struct row *r = tc_map_get(&t->rows, tc_slice(key, len));
    if (r != NULL || !may_create)
        return r;
    r = tc_calloc(1, sizeof *r + len + 1);
    memcpy(r->names, key, len);
    r->table = r->names + source_len + 1;
    (void)tc_map_put(&t->rows, tc_slice(key, len), r);
    return r;
}

static struct window *find_window(struct row *r, uint32_t number) {
    size_t count, at;
    struct window *windows = windows_of(r, &count);
    for (at = count; at > 0 && windows[at - 1].number >= number; at--)
        if (windows[at - 1].number == number)
            return &windows[at - 1];
    (void)tc_buf_extend(&r->windows, sizeof *windows);
    windows = windows_of(r, &count);
    memmove(windows + at + 1, windows + at, (count - 1 - at) * sizeof *windows);
    windows[at] = (struct window){.number = number};
    return &windows[at];
}

static uint64_t bounded_sum(uint64_t a, uint64_t b) {
    return a + b < COUNT_MAX ? a + b : COUNT_MAX;
}

struct availability_count availability_tally_add(struct availability_tally *t, const char *source,
                                                 struct tc_slice table, uint32_t window,
                                                 struct availability_count count) {
    TC_ASSERT(window < AVAILABILITY_DAY_WINDOWS && table.len > 0);
    struct row *r = find_row(t, source, table, t->rows.count < AVAILABILITY_ROWS_MAX);
    if (r == NULL)
        r = find_row(t, source, TC_SLICE_LIT("(other)"), /* may_create= */ true);
    struct availability_count *sum = &find_window(r, window)->count;
    sum->requests = bounded_sum(sum->requests, count.requests);
    sum->failed = bounded_sum(sum->failed, count.failed);
    return *sum;
}

uint32_t availability_failed_ppm(struct availability_count count) {
    if (count.requests == 0)
        return 0;
    return (uint32_t)((count.failed * 1000000 + count.requests - 1) / count.requests);
}

/* ---- decoding */

static bool is_valid_row(const Tercet__Pb__AvailabilityRow *r) {
    size_t len = strlen(r->table);
    bool valid = (strcmp(r->source, "router") == 0 || strcmp(r->source, "canary") == 0) &&
                 len > 0 && len <= NAME_BYTES_MAX && strspn(r->table, NAME_LETTERS) == len &&
                 r->clean_windows <= AVAILABILITY_DAY_WINDOWS &&
                 r->clean_requests <= COUNT_MAX * AVAILABILITY_DAY_WINDOWS;
    for (size_t i = 0; valid && i < r->n_windows; i++) {
        const Tercet__Pb__AvailabilityWindow *w = r->windows[i];
        valid = w->number < AVAILABILITY_DAY_WINDOWS && w->requests > 0 &&
                w->requests <= COUNT_MAX && w->failed <= w->requests &&
                (i == 0 || r->windows[i - 1]->number < w->number);
    }
    return valid;
}

Tercet__Pb__AvailabilityDay *availability_unpack(struct tc_slice packed, uint32_t day) {
    Tercet__Pb__AvailabilityDay *d =
        tercet__pb__availability_day__unpack(NULL, packed.len, packed.data);
    bool valid = d && d->version == AVAILABILITY_VERSION && d->day == day;
    for (size_t i = 0; valid && i < d->n_rows; i++)
        valid = is_valid_row(d->rows[i]);
    if (d && !valid)
        tercet__pb__availability_day__free_unpacked(d, NULL);
    return valid ? d : NULL;
}

tc_err availability_tally_merge(struct availability_tally *t, struct tc_slice packed) {
    Tercet__Pb__AvailabilityDay *d = availability_unpack(packed, t->day);
    if (d == NULL)
        return TC_ECORRUPT;
    for (size_t i = 0; i < d->n_rows; i++) {
        const Tercet__Pb__AvailabilityRow *r = d->rows[i];
        for (size_t k = 0; k < r->n_windows; k++) {
            struct availability_count count = {r->windows[k]->requests, r->windows[k]->failed};
            (void)availability_tally_add(t, r->source, tc_slice_str(r->table),
                                         r->windows[k]->number, count);
        }
    }
    tercet__pb__availability_day__free_unpacked(d, NULL);
    return TC_OK;
}

/* ---- encoding */

static int by_table(const void *a, const void *b) {
    const struct row *x = *(void *const *)a, *y = *(void *const *)b;
    int order = strcmp(x->table, y->table);
    return order != 0 ? order : strcmp(x->names, y->names);
}

/* Concatenated protobuf messages merge, so each row is appended as a day of its own. */
static void pack_row(struct row *r, bool as_totals, struct tc_buf *out) {
    Tercet__Pb__AvailabilityWindow items[AVAILABILITY_DAY_WINDOWS], *list[AVAILABILITY_DAY_WINDOWS];
    Tercet__Pb__AvailabilityRow row = TERCET__PB__AVAILABILITY_ROW__INIT, *rows = &row;
    Tercet__Pb__AvailabilityDay day = TERCET__PB__AVAILABILITY_DAY__INIT;
    size_t count;
    const struct window *windows = windows_of(r, &count);
    for (size_t i = 0; i < count; i++) {
        if (as_totals && windows[i].count.failed == 0) {
            row.clean_windows++;
            row.clean_requests += windows[i].count.requests;
            continue;
        }
        tercet__pb__availability_window__init(&items[i]);
        items[i].number = windows[i].number;
        items[i].requests = windows[i].count.requests;
        items[i].failed = windows[i].count.failed;
        list[row.n_windows++] = &items[i];
    }
    row.source = r->names;
    row.table = r->table;
    row.windows = list;
    day.rows = &rows;
    day.n_rows = 1;
    proto_append(out, &day.base);
}

void availability_tally_pack(const struct availability_tally *t, bool as_totals,
                             struct tc_buf *out) {
    Tercet__Pb__AvailabilityDay head = TERCET__PB__AVAILABILITY_DAY__INIT;
    head.version = AVAILABILITY_VERSION;
    head.day = t->day;
    head.damaged_reports = t->damaged_reports;
    proto_append(out, &head.base);

    void **rows = tc_calloc(t->rows.count + 1, sizeof *rows);
    struct tc_slice key;
    size_t count = 0;
    for (size_t at = 0; tc_map_next(&t->rows, &at, &key, &rows[count]);)
        count++;
    tc_sort((void *)rows, count, sizeof *rows, by_table);
    for (size_t i = 0; i < count; i++)
        pack_row(rows[i], as_totals, out);
    free((void *)rows);
}
