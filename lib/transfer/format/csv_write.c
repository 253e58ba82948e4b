#include "core/json/json_item.h"
#include "transfer/format/csv.h"

void transfer_columns_deinit(struct transfer_columns *c) {
    tc_map_deinit(&c->seen);
    tc_buf_deinit(&c->names);
    tc_buf_deinit(&c->cell);
}

void transfer_columns_clear(struct transfer_columns *c) {
    tc_map_deinit(&c->seen);
    c->seen = (struct tc_map){0};
    tc_buf_clear(&c->names);
    c->count = 0;
}

void transfer_columns_add_name(struct transfer_columns *c, struct tc_slice name) {
    if (tc_map_get(&c->seen, name))
        return;
    tc_map_put(&c->seen, name, c);
    const uint32_t len = (uint32_t)name.len;
    tc_buf_append(&c->names, &len, sizeof len);
    tc_buf_append_slice(&c->names, name);
    c->count++;
}

void transfer_columns_add(struct transfer_columns *c, struct tc_slice item) {
    struct item_iter it = item_iter(item);
    struct tc_slice name;
    struct item_value v;
    while (item_next(&it, &name, &v))
        transfer_columns_add_name(c, name);
}

/* Append a cell, quoting it if a reader could otherwise misparse it. */
static void put_cell(struct tc_buf *out, struct tc_slice text) {
    bool quoted = text.len > 0 && (text.data[0] == ' ' || text.data[text.len - 1] == ' ');
    for (size_t i = 0; i < text.len && !quoted; i++)
        quoted = strchr("\",;\t|\r\n", text.data[i]) != NULL && text.data[i] != 0;
    if (!quoted) {
        tc_buf_append_slice(out, text);
        return;
    }
    tc_buf_append_u8(out, '"');
    for (size_t i = 0; i < text.len; i++) {
        if (text.data[i] == '"')
            tc_buf_append_u8(out, '"');
        tc_buf_append_u8(out, text.data[i]);
    }
    tc_buf_append_u8(out, '"');
}

/* Return the value inside a JSON scalar: 12 for {"N":"12"}. */
static struct tc_slice inner_text(const struct tc_buf *json) {
    return tc_slice(json->data + 6, json->len - 8);
}

static void put_value(struct tc_buf *out, struct tc_buf *scratch, struct item_value v) {
    tc_buf_clear(scratch);
    switch (v.type) {
    case ITEM_S:
        put_cell(out, v.body);
        return;
    case ITEM_BOOL:
        tc_buf_append_str(out, v.body.data[0] ? "true" : "false");
        return;
    case ITEM_NULL:
        return;
    case ITEM_N:
    case ITEM_B:
        json_item_write_value(scratch, v);
        tc_buf_append_slice(out, inner_text(scratch));
        return;
    case ITEM_M:
    case ITEM_L:
    case ITEM_SS:
    case ITEM_NS:
    case ITEM_BS:
        json_item_write_value(scratch, v);
        put_cell(out, tc_buf_slice(scratch));
        return;
    }
}

static bool next_name(const struct transfer_columns *c, size_t *at, struct tc_slice *ret_name) {
    uint32_t len;
    if (*at >= c->names.len)
        return false;
    memcpy(&len, c->names.data + *at, sizeof len);
    *ret_name = tc_slice(c->names.data + *at + sizeof len, len);
    *at += sizeof len + len;
    return true;
}

void transfer_csv_write_header(struct tc_buf *out, const struct transfer_columns *c) {
    struct tc_slice name;
    for (size_t at = 0, i = 0; next_name(c, &at, &name); i++) {
        if (i > 0)
            tc_buf_append_u8(out, ',');
        put_cell(out, name);
    }
    tc_buf_append_str(out, "\r\n");
}

void transfer_csv_write_row(struct tc_buf *out, struct transfer_columns *c, struct tc_slice item) {
    struct tc_slice name;
    struct item_value v;
    for (size_t at = 0, i = 0; next_name(c, &at, &name); i++) {
        if (i > 0)
            tc_buf_append_u8(out, ',');
        if (item_get(item, name, &v))
            put_value(out, &c->cell, v);
    }
    tc_buf_append_str(out, "\r\n");
}
