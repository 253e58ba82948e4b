/* Writes records as Ion text, in the form of DynamoDB's exports. */
#include "base/encode.h"
#include "core/number/number.h"
#include "transfer/ion/ion_private.h"

#include <inttypes.h>

static void write_value(struct tc_buf *out, struct item_value v);

static void write_quoted(struct tc_buf *out, struct tc_slice text, uint8_t quote) {
    size_t done = 0;
    tc_buf_append_u8(out, quote);
    for (size_t i = 0; i < text.len; i++) {
        const uint8_t c = text.data[i];
        if (c >= ' ' && c != quote && c != '\\' && c != 0x7f)
            continue;
        tc_buf_append(out, text.data + done, i - done);
        done = i + 1;
        if (c == quote || c == '\\' || c == '\n')
            tc_buf_printf(out, "\\%c", c == '\n' ? 'n' : c);
        else
            tc_buf_printf(out, "\\x%02x", c);
    }
    tc_buf_append_slice(out, tc_slice_from(text, done));
    tc_buf_append_u8(out, quote);
}

bool ion__is_keyword(struct tc_slice word) {
    return tc_slice_eq(word, TC_SLICE_LIT("null")) || tc_slice_eq(word, TC_SLICE_LIT("true")) ||
           tc_slice_eq(word, TC_SLICE_LIT("false")) || tc_slice_eq(word, TC_SLICE_LIT("nan"));
}

void ion__write_name(struct tc_buf *out, struct tc_slice name) {
    /* Without quotes, a name such as $10 would be a symbol ID. */
    bool plain = name.len > 0 && name.data[0] != '$' && !ion__is_keyword(name);
    for (size_t i = 0; plain && i < name.len; i++)
        plain = ion__is_identifier_start(name.data[i]) ||
                (i > 0 && name.data[i] >= '0' && name.data[i] <= '9');
    if (plain)
        tc_buf_append_slice(out, name);
    else
        write_quoted(out, name, '\'');
}

/* Every number is a decimal: 2.5, 103. or 2d3. */
static void write_decimal(struct tc_buf *out, struct tc_slice number) {
    const size_t start = out->len;
    unsigned zeros = 0;
    number_append_text(out, number);
    if (memchr(out->data + start, '.', out->len - start))
        return;
    for (; out->len > start + 1 && out->data[out->len - 1] == '0'; out->len--)
        zeros++;
    if (zeros > 0)
        tc_buf_printf(out, "d%u", zeros);
    else
        tc_buf_append_u8(out, '.');
}

static void write_blob(struct tc_buf *out, struct tc_slice bytes) {
    tc_buf_append_str(out, "{{");
    tc_base64_append(out, bytes);
    tc_buf_append_str(out, "}}");
}

static void write_container(struct tc_buf *out, struct item_iter it) {
    const bool is_map = it.of == ITEM_M;
    struct tc_slice name;
    struct item_value v;
    if (!is_map && it.of != ITEM_L)
        tc_buf_printf(out, "$dynamodb_%s::", item_type_name(it.of));
    tc_buf_append_u8(out, is_map ? '{' : '[');
    for (bool first = true; item_next(&it, &name, &v); first = false) {
        if (!first)
            tc_buf_append_u8(out, ',');
        if (is_map) {
            ion__write_name(out, name);
            tc_buf_append_u8(out, ':');
        }
        write_value(out, v);
    }
    tc_buf_append_u8(out, is_map ? '}' : ']');
}

static void write_value(struct tc_buf *out, struct item_value v) {
    switch (v.type) {
    case ITEM_S:
        write_quoted(out, v.body, '"');
        break;
    case ITEM_N:
        write_decimal(out, v.body);
        break;
    case ITEM_B:
        write_blob(out, v.body);
        break;
    case ITEM_BOOL:
        tc_buf_append_str(out, v.body.data[0] ? "true" : "false");
        break;
    case ITEM_NULL:
        tc_buf_append_str(out, "null");
        break;
    case ITEM_M:
    case ITEM_L:
    case ITEM_SS:
    case ITEM_NS:
    case ITEM_BS:
        write_container(out, item_value_iter(v));
        break;
    }
}

static void write_image(struct tc_buf *out, const char *label, struct tc_slice item) {
    if (item.len == 0)
        return;
    tc_buf_append_str(out, label);
    write_container(out, item_iter(item));
}

void transfer_ion_write(struct tc_buf *out, const struct transfer_record *r) {
    tc_buf_append_str(out, ION_TEXT_MARKER " {");
    if (r->is_change) {
        write_image(out, "Record:{Keys:", r->keys);
        tc_buf_printf(out, ",Metadata:{WriteTimestampMicros:%" PRIu64 ".}", r->written_us);
        write_image(out, ",OldImage:", r->old);
        write_image(out, ",NewImage:", r->item);
        tc_buf_append_u8(out, '}');
    } else {
        write_image(out, "Item:", r->item);
    }
    tc_buf_append_str(out, "}\n");
}
