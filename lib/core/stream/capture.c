#include "core/stream/capture.h"

#include "base/assert.h"
#include "base/minmax.h"
#include "base/reader.h"
#include "core/index/index_aux.h"

struct tc_slice capture_row_key(void) {
    static const uint8_t key[9] = {[8] = INDEX_KIND_CAPTURE};
    return tc_slice(key, sizeof key);
}

void capture_row_encode(const struct capture_row *row, struct tc_buf *out) {
    TC_ASSERT(row->count > 0 && row->count <= CAPTURE_ROW_MAX);
    tc_buf_append_u8(out, CAPTURE_ROW_VERSION);
    tc_buf_append_u64(out, row->group_id);
    tc_buf_append_u64(out, row->index);
    tc_buf_append_u64(out, row->hlc_ns);
    tc_buf_append_u8(out, (uint8_t)row->count);
    for (size_t i = 0; i < row->count; i++) {
        tc_buf_append_u64(out, row->at[i].id);
        tc_buf_append_u8(out, row->at[i].old_images);
    }
}

tc_err capture_row_decode(struct tc_slice value, struct capture_row *ret_row) {
    struct tc_reader r = tc_reader(value);
    struct capture_row row = {0};
    *ret_row = row;
    if (value.len == 0)
        return TC_OK;
    const uint8_t version = tc_reader_u8(&r);
    row.group_id = tc_reader_u64(&r);
    row.index = tc_reader_u64(&r);
    row.hlc_ns = tc_reader_u64(&r);
    row.count = tc_reader_u8(&r);
    if (version != CAPTURE_ROW_VERSION || row.index == 0 || row.count == 0 ||
        row.count > CAPTURE_ROW_MAX)
        return TC_ECORRUPT;
    for (size_t i = 0; i < row.count; i++) {
        const uint64_t id = tc_reader_u64(&r);
        const uint8_t old_images = tc_reader_u8(&r);
        if (id <= (i > 0 ? row.at[i - 1].id : 0) || old_images > 1)
            return TC_ECORRUPT;
        row.at[i] = (struct index_capture){.id = id, .old_images = old_images};
    }
    if (!tc_reader_at_end(&r))
        return TC_ECORRUPT;
    *ret_row = row;
    return TC_OK;
}

bool capture_row_has(const struct capture_row *row, uint64_t id) {
    for (size_t i = 0; i < row->count; i++)
        if (row->at[i].id == id)
            return true;
    return false;
}

/* Append a capture whose id is at least that of the last one. */
static void append_capture(struct capture_row *row, struct index_capture capture) {
    if (capture_row_has(row, capture.id))
        return;
    if (row->count == CAPTURE_ROW_MAX)
        memmove(row->at, row->at + 1, --row->count * sizeof row->at[0]);
    row->at[row->count++] = capture;
}

void capture_row_merge(struct tc_slice left, struct tc_slice right, struct tc_buf *out) {
    struct capture_row a, b;
    TC_IGNORE(capture_row_decode(left, &a)); /* an invalid row is zeroed */
    TC_IGNORE(capture_row_decode(right, &b));
    struct capture_row merged = a.index >= b.index ? a : b;
    if (a.count > 0 && b.count > 0)
        merged.hlc_ns = min_u64(a.hlc_ns, b.hlc_ns);
    merged.count = 0;
    for (size_t i = 0, j = 0; i < a.count || j < b.count;) {
        const bool from_left = j == b.count || (i < a.count && a.at[i].id <= b.at[j].id);
        append_capture(&merged, from_left ? a.at[i++] : b.at[j++]);
    }
    if (merged.count > 0)
        capture_row_encode(&merged, out);
}
