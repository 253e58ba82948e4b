#include "engine/archive/bundle.h"

#include "base/assert.h"
#include "engine/archive/pack.h"

#include <stdio.h>

#define BUNDLE_MAGIC 0x31444e4243524554u
#define FOOTER_MAGIC 0x43424e44u

enum {
    VERSION = 1,
};

static const struct archive__frame BUNDLE_FRAME = {BUNDLE_MAGIC, VERSION, FOOTER_MAGIC};

void archive_piece_encode(const struct archive_segment *s, struct tc_buf *pieces) {
    const uint64_t words[] = {s->group_id,    s->first,    s->last,    s->chain_before,
                              s->chain_after, s->first_ms, s->last_ms, s->entries.len};
    static_assert(sizeof words == ARCHIVE_PIECE_HEADER_BYTES, "header of a piece");
    archive__append_words(pieces, words, sizeof words / sizeof *words);
    tc_buf_append_slice(pieces, s->entries);
}

bool archive_piece_next(struct tc_slice *pieces, struct archive_segment *ret_piece) {
    struct tc_reader r = tc_reader(*pieces);
    struct archive_segment s = {0};
    s.group_id = tc_reader_u64(&r);
    s.first = tc_reader_u64(&r);
    s.last = tc_reader_u64(&r);
    s.chain_before = tc_reader_u64(&r);
    s.chain_after = tc_reader_u64(&r);
    s.first_ms = tc_reader_u64(&r);
    s.last_ms = tc_reader_u64(&r);
    s.entries = tc_reader_bytes(&r, tc_reader_u64(&r));
    if (!tc_reader_ok(&r))
        return false;
    *pieces = r.rest;
    *ret_piece = s;
    return true;
}

static tc_err check_pieces(const struct archive_bundle *b) {
    struct tc_slice rest = b->pieces;
    struct archive_segment s;
    uint64_t group_id = 0;
    for (uint32_t i = 0; i < b->piece_count; i++) {
        if (!archive_piece_next(&rest, &s) || s.group_id <= group_id || s.last == UINT64_MAX)
            return TC_ECORRUPT;
        TC_TRY(archive_entries_check(&s, NULL));
        group_id = s.group_id;
    }
    return rest.len == 0 && b->piece_count > 0 ? TC_OK : TC_ECORRUPT;
}

/* A bundle can make only earlier bundles obsolete. */
static bool has_valid_numbers(const struct archive_bundle *b) {
    return b->number != 0 && b->floor != 0 && b->floor <= b->number;
}

tc_err archive_bundle_encode(const struct archive_bundle *b, bool compress, struct tc_buf *out) {
    if (b->pieces.len > ARCHIVE_BUNDLE_BYTES_MAX)
        return TC_ELIMIT;
    if (!has_valid_numbers(b))
        return TC_ECORRUPT;
    TC_TRY(check_pieces(b));
    size_t from = archive__begin_frame(out, &BUNDLE_FRAME);
    tc_buf_append_u32(out, b->piece_count);
    tc_buf_append_u64(out, b->number);
    tc_buf_append_u64(out, b->floor);
    tc_buf_append_u64(out, b->wall_ms);
    archive__append_packed(out, b->pieces, compress);
    archive__end_frame(out, &BUNDLE_FRAME, from);
    return TC_OK;
}

tc_err archive_bundle_decode(struct tc_slice object, struct tc_buf *scratch,
                             struct archive_bundle *ret_bundle) {
    struct tc_reader r;
    struct archive_bundle b = {0};
    TC_TRY(archive__open_frame(object, &BUNDLE_FRAME, &r));
    b.piece_count = tc_reader_u32(&r);
    b.number = tc_reader_u64(&r);
    b.floor = tc_reader_u64(&r);
    b.wall_ms = tc_reader_u64(&r);
    if (!tc_reader_ok(&r) || !has_valid_numbers(&b))
        return TC_ECORRUPT;
    TC_TRY(archive__read_packed(&r, ARCHIVE_BUNDLE_BYTES_MAX, scratch, &b.pieces));
    TC_TRY(check_pieces(&b));
    *ret_bundle = b;
    return TC_OK;
}

void archive_bundle_key(uint64_t number, char ret_key[ARCHIVE_OBJECT_KEY_BYTES]) {
    int n = snprintf(ret_key, ARCHIVE_OBJECT_KEY_BYTES, ARCHIVE_BUNDLE_PREFIX "%020llu",
                     (unsigned long long)number);
    TC_ASSERT(n > 0 && n < ARCHIVE_OBJECT_KEY_BYTES);
}
