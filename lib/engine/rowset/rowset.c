#include "base/array.h"
#include "base/assert.h"
#include "base/minmax.h"
#include "base/sort.h"
#include "engine/rowset/rowset_private.h"

enum {
    BUFFER_BYTES = 32 << 20,
    RUNS_MAX = 512,
    TAIL_BYTES_MAX = 1 << 20,
    MERGED_SHARE = 4, /* at runs_max, one run in this many is merged */
    ROW_OVERHEAD_BYTES_MAX = 16,
};

/* A row in the write buffer. Most keys begin with a hash, so the prefix usually decides the order.
 */
struct sort_entry {
    uint64_t prefix;
    struct tc_slice encoded;
};

tc_err rowset_new(struct tc_fs *fs, const char *path, const struct rowset_opts *opts,
                  struct rowset **ret_set) {
    size_t len = strlen(path);
    if (len == 0 || len >= TC_FS_PATH_MAX)
        return TC_EINVAL;
    tc_err err = tc_fs_unlink(fs, path);
    if (err != TC_OK && err != TC_ENOTFOUND)
        return err == TC_EINVAL ? err : TC_EIO;
    struct rowset *s = tc_calloc(1, sizeof *s);
    s->opts.buffer_bytes = opts->buffer_bytes ? opts->buffer_bytes : BUFFER_BYTES;
    s->opts.runs_max = opts->runs_max ? opts->runs_max : RUNS_MAX;
    s->runs = tc_calloc(s->opts.runs_max, sizeof(struct rowset_run *));
    TC_ASSERT(s->opts.runs_max / MERGED_SHARE >= 2);
    s->file.fs = fs;
    s->file.tail_bytes_max = min_u64(s->opts.buffer_bytes, TAIL_BYTES_MAX);
    memcpy(s->file.path, path, len + 1);
    *ret_set = s;
    return TC_OK;
}

static void stop_reading(struct rowset *s) {
    rowset__merge_free(s->reader);
    s->reader = NULL;
}

void rowset_free(struct rowset *s) {
    if (s == NULL)
        return;
    stop_reading(s);
    for (size_t i = 0; i < s->run_count; i++)
        rowset__run_free(s->runs[i]);
    for (size_t i = 0; i < s->hole_count; i++) {
        tc_buf_deinit(&s->holes[i].start);
        tc_buf_deinit(&s->holes[i].end);
    }
    free(s->runs);
    free(s->holes);
    tc_buf_deinit(&s->buffer);
    rowset__file_deinit(&s->file);
    free(s);
}

/* ---- limiting the number of runs */

/* Return the position of the `count` neighboring runs with the fewest bytes. */
static size_t find_smallest_runs(const struct rowset *s, size_t count) {
    uint64_t bytes = 0, least = UINT64_MAX;
    size_t best = 0;
    for (size_t i = 0; i < s->run_count; i++) {
        bytes += s->runs[i]->end - s->runs[i]->start;
        if (i >= count)
            bytes -= s->runs[i - count]->end - s->runs[i - count]->start;
        if (i + 1 >= count && bytes < least) {
            least = bytes;
            best = i + 1 - count;
        }
    }
    return best;
}

/* Deletions are kept, because older runs may still hold their keys. */
static tc_err merge_smallest_runs(struct rowset *s) {
    const size_t count = s->run_count / MERGED_SHARE, first = find_smallest_runs(s, count);
    struct rowset_writer w = {.file = &s->file, .run = rowset__run_new(s)};
    struct rowset_merge *m = NULL;
    struct rowset_row row;
    tc_err err = rowset__merge_begin(s, first, count, TC_SLICE_EMPTY, &m);
    while (err == TC_OK && (err = rowset__merge_next(m, &row)) == TC_OK)
        err = rowset__write_row(&w, &row);
    rowset__merge_free(m);
    for (size_t i = first; i < first + count; i++)
        rowset__run_free(s->runs[i]);
    s->runs[first] = w.run;
    memmove(&s->runs[first + 1], &s->runs[first + count],
            (s->run_count - first - count) * sizeof(struct rowset_run *));
    s->run_count -= count - 1;
    return rowset__write_end(&w, err == TC_EEND ? TC_OK : err);
}

/* ---- sorting the buffer */

static struct rowset_row decode_row(struct tc_slice *rows) {
    struct rowset_row row;
    bool decoded = rowset_row_next(rows, &row);
    TC_ASSERT(decoded);
    return row;
}

static struct rowset_row row_of(const struct sort_entry *e) {
    struct tc_slice encoded = e->encoded;
    return decode_row(&encoded);
}

static uint64_t prefix_of(struct tc_slice key) {
    uint64_t prefix = 0;
    for (size_t i = 0; i < sizeof prefix; i++)
        prefix = prefix << 8 | (i < key.len ? key.data[i] : 0);
    return prefix;
}

static int compare_keys(const struct sort_entry *a, const struct sort_entry *b) {
    if (a->prefix != b->prefix)
        return a->prefix < b->prefix ? -1 : 1;
    return tc_slice_cmp(row_of(a).key, row_of(b).key);
}

static int by_key_then_age(const void *left, const void *right) {
    const struct sort_entry *a = left, *b = right;
    int order = compare_keys(a, b);
    return order ? order
                 : (a->encoded.data > b->encoded.data) - (a->encoded.data < b->encoded.data);
}

static struct sort_entry *sort_buffer(const struct rowset *s) {
    struct sort_entry *entries = tc_calloc(s->buffer_count, sizeof *entries);
    struct tc_slice rest = tc_buf_slice(&s->buffer);
    bool is_sorted = true;
    for (size_t i = 0; i < s->buffer_count; i++) {
        entries[i].encoded = rest;
        entries[i].prefix = prefix_of(decode_row(&rest).key);
        is_sorted = is_sorted && (i == 0 || compare_keys(&entries[i - 1], &entries[i]) <= 0);
    }
    if (!is_sorted)
        tc_sort(entries, s->buffer_count, sizeof *entries, by_key_then_age);
    return entries;
}

/* Return the newest run if rows from first_key on can be appended to it, or else a new run. */
static struct rowset_run *choose_run(struct rowset *s, struct tc_slice first_key) {
    struct rowset_run *newest = s->run_count > 0 ? s->runs[s->run_count - 1] : NULL;
    if (newest && newest->end == rowset__file_bytes(&s->file) &&
        newest->first_hole == s->hole_count &&
        tc_slice_cmp(tc_buf_slice(&newest->last_key), first_key) < 0)
        return newest;
    TC_ASSERT(s->run_count < s->opts.runs_max);
    s->runs[s->run_count] = rowset__run_new(s);
    return s->runs[s->run_count++];
}

static tc_err write_buffer(struct rowset *s) {
    struct sort_entry *entries = sort_buffer(s);
    struct rowset_writer w = {.file = &s->file, .run = choose_run(s, row_of(&entries[0]).key)};
    tc_err err = TC_OK;
    for (size_t i = 0; i < s->buffer_count && err == TC_OK; i++) {
        if (i + 1 < s->buffer_count && compare_keys(&entries[i], &entries[i + 1]) == 0)
            continue; /* overwritten */
        const struct rowset_row row = row_of(&entries[i]);
        err = rowset__write_row(&w, &row);
    }
    free(entries);
    tc_buf_clear(&s->buffer);
    s->buffer_count = 0;
    TC_TRY(rowset__write_end(&w, err));
    return s->run_count == s->opts.runs_max ? merge_smallest_runs(s) : TC_OK;
}

/* ---- writing */

tc_err rowset_flush(struct rowset *s) {
    if (s->err == TC_OK && s->buffer_count > 0)
        s->err = write_buffer(s);
    tc_buf_deinit(&s->buffer);
    s->buffer_count = 0;
    return s->err;
}

tc_err rowset_put(struct rowset *s, const struct rowset_row *row) {
    size_t row_bytes = row->key.len + row->value.len;
    size_t used_bytes = s->buffer.len + s->buffer_count * sizeof(struct sort_entry);
    TC_ASSERT(row->key.len > 0 && row_bytes <= ROWSET_ROW_BYTES_MAX);
    stop_reading(s);
    if (s->err == TC_OK && s->buffer_count > 0 &&
        used_bytes + row_bytes + ROW_OVERHEAD_BYTES_MAX > s->opts.buffer_bytes)
        s->err = write_buffer(s);
    TC_TRY(s->err);
    rowset_row_encode(row, &s->buffer);
    s->buffer_count++;
    return TC_OK;
}

tc_err rowset_drop(struct rowset *s, struct tc_slice start, struct tc_slice end) {
    stop_reading(s);
    TC_TRY(rowset_flush(s));
    TC_RESIZE(s->holes, s->hole_count + 1);
    struct rowset_hole *hole = &s->holes[s->hole_count++];
    *hole = (struct rowset_hole){0};
    tc_buf_append_slice(&hole->start, start);
    tc_buf_append_slice(&hole->end, end);
    return TC_OK;
}

/* ---- reading */

static tc_err begin_reading(struct rowset *s, struct tc_slice from) {
    stop_reading(s);
    TC_TRY(rowset_flush(s));
    s->err = rowset__merge_begin(s, 0, s->run_count, from, &s->reader);
    return s->err;
}

/* Return the reader's next row that is not deleted and does not have the key `skipped`. */
static tc_err read_row(struct rowset *s, struct tc_slice skipped, struct rowset_row *ret_row) {
    tc_err err = s->err;
    while (err == TC_OK && (err = rowset__merge_next(s->reader, ret_row)) == TC_OK)
        if (ret_row->kind != ROWSET_DELETED && !tc_slice_eq(ret_row->key, skipped))
            return TC_OK;
    s->err = err == TC_EEND ? TC_OK : err;
    return err;
}

tc_err rowset_seek(struct rowset *s, struct tc_slice key, struct rowset_row *ret_row) {
    TC_TRY(begin_reading(s, key));
    return read_row(s, TC_SLICE_EMPTY, ret_row);
}

tc_err rowset_next(struct rowset *s, struct tc_slice key, struct rowset_row *ret_row) {
    if (s->reader == NULL || key.len == 0 || !tc_slice_eq(rowset__merge_key(s->reader), key))
        TC_TRY(begin_reading(s, key));
    return read_row(s, key, ret_row);
}
