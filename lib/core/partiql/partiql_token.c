/* NextToken, which is the hexadecimal form of:
 *
 *    u8 version = 1 | u64 hash of the text and the parameters | varint range | lenbytes key
 *    | u64 hash of the preceding bytes
 *
 * Any router may receive the token, so a change in how the planner numbers ranges needs a new
 * version.
 */
#include "core/partiql/partiql_private.h"

#include "base/encode.h"
#include "base/hash.h"
#include "base/reader.h"

enum {
    VERSION = 1,
};

static const char invalid[] = "Invalid NextToken";

static uint64_t hash_source(const struct partiql_source *source) {
    uint64_t hash = tc_hash64(source->text, 0);
    for (size_t i = 0; i < source->parameter_count; i++)
        hash = tc_hash64(source->parameters[i], hash);
    return hash;
}

void partiql_token_write(const struct partiql_source *source, struct partiql_position position,
                         struct tc_buf *out) {
    struct tc_buf bytes = {0};
    tc_buf_append_u8(&bytes, VERSION);
    tc_buf_append_u64(&bytes, hash_source(source));
    tc_buf_append_varint(&bytes, position.range);
    tc_buf_append_varint(&bytes, position.key.len);
    tc_buf_append_slice(&bytes, position.key);
    tc_buf_append_u64(&bytes, tc_hash64(tc_buf_slice(&bytes), 0));
    tc_hex_append(out, tc_buf_slice(&bytes));
    tc_buf_deinit(&bytes);
}

static tc_err decode_hex(struct tc_slice text, struct tc_buf *out, struct tc_buf *diag) {
    if (!tc_hex_decode(text, tc_buf_extend(out, text.len / 2)))
        return partiql__fail(diag, invalid);
    return TC_OK;
}

tc_err partiql_token_read(const struct partiql_source *source, const struct partiql_plan *plan,
                          struct tc_slice token, struct tc_arena *arena,
                          struct partiql_position *ret_position, struct tc_buf *diag) {
    struct tc_buf decoded = {0};
    struct tc_slice bytes;
    TC_TRY(partiql__keep(arena, decode_hex(token, &decoded, diag), &decoded, &bytes));
    struct tc_reader r = tc_reader(bytes);
    uint8_t version = tc_reader_u8(&r);
    uint64_t source_hash = tc_reader_u64(&r);
    uint64_t range = tc_reader_varint(&r);
    struct tc_slice key = tc_reader_lenbytes(&r);
    uint64_t checksum = tc_reader_u64(&r);
    if (!tc_reader_at_end(&r) || version != VERSION ||
        checksum != tc_hash64(tc_slice(bytes.data, bytes.len - sizeof checksum), 0) ||
        (key.len > 0 && item_check(key) != TC_OK))
        return partiql__fail(diag, invalid);
    size_t range_count = plan->operation == PARTIQL_SCAN ? 1 : plan->range_count;
    if (source_hash != hash_source(source) || range >= range_count)
        return partiql__fail(diag, "NextToken does not match request");
    *ret_position = (struct partiql_position){range, key.len > 0 ? key : TC_SLICE_EMPTY};
    return TC_OK;
}
