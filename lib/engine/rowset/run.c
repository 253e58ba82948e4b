/* Writes runs to the scratch file, and reads their blocks. */
#include "base/alloc.h"
#include "base/assert.h"
#include "engine/rowset/rowset_private.h"

/* ---- the file */

void rowset__file_deinit(struct rowset_file *f) {
    tc_file_close(f->file);
    tc_buf_deinit(&f->tail);
    crypto_scratch_deinit(&f->key);
}

static tc_err create_file(struct rowset_file *f) {
    tc_err err = tc_fs_open(f->fs, f->path, TC_FS_CREATE | TC_FS_SCRATCH, &f->file);
    if (err == TC_OK)
        err = tc_fs_unlink(f->fs, f->path);
    /* Callers would take other errors for a problem with the rows. */
    return err == TC_OK || err == TC_EFULL || err == TC_ENOMEM ? err : TC_EIO;
}

static tc_err append_block(struct rowset_file *f, struct tc_slice rows) {
    rowset_block_encode(&f->key, rowset__file_bytes(f), rows, &f->tail);
    if (f->tail.len < f->tail_bytes_max)
        return TC_OK;
    if (f->file == NULL)
        TC_TRY(create_file(f));
    TC_TRY(tc_file_write_at(f->file, f->written, f->tail.data, f->tail.len));
    f->written += f->tail.len;
    tc_buf_clear(&f->tail);
    return TC_OK;
}

/* Append `len` bytes from `offset`. A block is either wholly in the file or wholly in the tail. */
static bool read_bytes(const struct rowset_file *f, uint64_t offset, size_t len,
                       struct tc_buf *out) {
    if (offset < f->written)
        return tc_file_read_at(f->file, offset, tc_buf_extend(out, len), len) == TC_OK;
    if (offset + len > rowset__file_bytes(f))
        return false;
    tc_buf_append(out, f->tail.data + (offset - f->written), len);
    return true;
}

tc_err rowset__read_block(const struct rowset_file *f, uint64_t offset, struct tc_buf *block,
                          struct tc_slice *ret_rows) {
    tc_buf_clear(block);
    if (!read_bytes(f, offset, ROWSET_BLOCK_HEADER_BYTES, block))
        return TC_EIO;
    size_t len = rowset_block_bytes(tc_buf_slice(block));
    bool intact = len > 0 && read_bytes(f, offset + block->len, len - block->len, block) &&
                  rowset_block_decode(&f->key, offset, block, ret_rows);
    return intact ? TC_OK : TC_EIO;
}

/* ---- runs */

struct rowset_run *rowset__run_new(const struct rowset *s) {
    struct rowset_run *run = tc_calloc(1, sizeof *run);
    run->start = run->end = rowset__file_bytes(&s->file);
    run->first_hole = s->hole_count;
    run->stride = 1;
    return run;
}

void rowset__run_free(struct rowset_run *run) {
    for (size_t i = 0; i < run->fence_count; i++)
        tc_buf_deinit(&run->fences[i].key);
    tc_buf_deinit(&run->last_key);
    free(run);
}

uint64_t rowset__run_find(const struct rowset_run *run, struct tc_slice key) {
    uint64_t offset = run->start;
    if (tc_slice_cmp(key, tc_buf_slice(&run->last_key)) > 0)
        return run->end;
    for (size_t i = 0;
         i < run->fence_count && tc_slice_cmp(tc_buf_slice(&run->fences[i].key), key) <= 0; i++)
        offset = run->fences[i].offset;
    return offset;
}

static void halve_fences(struct rowset_run *run) {
    for (size_t i = 0; i < run->fence_count; i += 2) {
        tc_buf_deinit(&run->fences[i + 1].key);
        run->fences[i / 2] = run->fences[i];
    }
    run->fence_count /= 2;
    run->stride *= 2;
}

static void begin_block(struct rowset_run *run, struct tc_slice first_key) {
    if (run->block_count++ % run->stride != 0)
        return;
    if (run->fence_count == ROWSET_FENCES_MAX)
        halve_fences(run);
    struct rowset_fence *fence = &run->fences[run->fence_count++];
    *fence = (struct rowset_fence){.offset = run->end};
    tc_buf_append_slice(&fence->key, first_key);
}

static tc_err end_block(struct rowset_writer *w) {
    TC_ASSERT(w->run->end == rowset__file_bytes(w->file));
    TC_TRY(append_block(w->file, tc_buf_slice(&w->rows)));
    w->run->end = rowset__file_bytes(w->file);
    tc_buf_clear(&w->rows);
    return TC_OK;
}

tc_err rowset__write_row(struct rowset_writer *w, const struct rowset_row *row) {
    struct rowset_run *run = w->run;
    TC_ASSERT(tc_slice_cmp(tc_buf_slice(&run->last_key), row->key) < 0);
    if (w->rows.len == 0)
        begin_block(run, row->key);
    rowset_row_encode(row, &w->rows);
    tc_buf_clear(&run->last_key);
    tc_buf_append_slice(&run->last_key, row->key);
    return w->rows.len >= ROWSET_BLOCK_BYTES ? end_block(w) : TC_OK;
}

tc_err rowset__write_end(struct rowset_writer *w, tc_err err) {
    if (err == TC_OK && w->rows.len > 0)
        err = end_block(w);
    tc_buf_deinit(&w->rows);
    return err;
}
