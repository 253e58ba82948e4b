#include "grid.h"

#include "base/assert.h"
#include "base/map.h"
#include "core/json/json_view.h"
#include "render.h"

#include <inttypes.h>

enum {
    SEPARATOR_WIDTH = 3,
    LABEL_WIDTH_MAX = 32, /* longer names are not aligned in a list */
};

struct column {
    struct tc_slice name;
    size_t width;
    bool is_leading, is_used, aligns_left;
    struct column *next;
};

struct layout {
    struct tc_arena arena;
    struct tc_map by_name;
    struct column *first, *last;
    size_t label_width;
    struct tc_buf cell; /* the text that was rendered last */
    struct tc_buf *out;
};

/* Both functions fill l->cell and return its width. */
static size_t render_name(struct layout *l, struct tc_slice name) {
    tc_buf_clear(&l->cell);
    sql_render_text(&l->cell, name);
    return sql_render_width(tc_buf_slice(&l->cell));
}

static size_t render_value(struct layout *l, struct tc_slice value) {
    tc_buf_clear(&l->cell);
    sql_render_value(&l->cell, value, SQL_FORMAT_TABLE);
    return sql_render_width(tc_buf_slice(&l->cell));
}

/* ---- measuring */

static struct column *column_of(struct layout *l, struct tc_slice name) {
    struct column *c = tc_map_get(&l->by_name, name);
    if (c)
        return c;
    c = tc_arena_alloc(&l->arena, sizeof *c);
    TC_ASSERT(c != NULL);
    *c = (struct column){.name = name, .width = render_name(l, name)};
    if (c->width > l->label_width && c->width <= LABEL_WIDTH_MAX)
        l->label_width = c->width;
    (void)tc_map_put(&l->by_name, name, c);
    *(l->last ? &l->last->next : &l->first) = c;
    l->last = c;
    return c;
}

static void measure_item(struct layout *l, struct tc_slice item) {
    struct json_cursor attribute = json_view_open(item, &l->arena);
    while (json_view_next(&attribute)) {
        struct column *c = column_of(l, attribute.name);
        const size_t width = render_value(l, attribute.value);
        c->width = width > c->width ? width : c->width;
        c->is_used = true;
        c->aligns_left |= json_view_get(attribute.value, "N").len == 0;
    }
}

/* Find the columns, and return the width of the table. */
static size_t measure(struct layout *l, const struct sql_grid *grid) {
    struct json_cursor c = json_view_open(grid->leading, &l->arena);
    while (json_view_next(&c))
        column_of(l, json_view_text(c.value, &l->arena))->is_leading = true;
    c = json_view_open(grid->items, &l->arena);
    while (json_view_next(&c))
        measure_item(l, c.value);
    size_t width = 0;
    for (struct column **at = &l->first; *at;) {
        if ((*at)->is_used) {
            width += (*at)->width + (at == &l->first ? 0 : SEPARATOR_WIDTH);
            at = &(*at)->next;
        } else {
            *at = (*at)->next;
        }
    }
    return width;
}

/* ---- writing */

static void repeat(struct tc_buf *out, uint8_t c, size_t count) {
    for (size_t i = 0; i < count; i++)
        tc_buf_append_u8(out, c);
}

static void end_line(struct tc_buf *out) {
    while (out->len > 0 && out->data[out->len - 1] == ' ')
        out->len--;
    tc_buf_append_u8(out, '\n');
}

static void put_cell(struct layout *l, const struct column *c, size_t width) {
    repeat(l->out, ' ', c->aligns_left ? 0 : c->width - width);
    tc_buf_append_slice(l->out, tc_buf_slice(&l->cell));
    repeat(l->out, ' ', c->aligns_left ? c->width - width : 0);
    if (c->next)
        tc_buf_append_str(l->out, " | ");
    else
        end_line(l->out);
}

static void put_table(struct layout *l, const struct sql_grid *grid) {
    for (const struct column *c = l->first; c; c = c->next)
        put_cell(l, c, render_name(l, c->name));
    for (const struct column *c = l->first; c; c = c->next) {
        repeat(l->out, '-', c->width);
        tc_buf_append_str(l->out, c->next ? "-+-" : "\n");
    }
    struct json_cursor item = json_view_open(grid->items, &l->arena);
    while (json_view_next(&item))
        for (const struct column *c = l->first; c; c = c->next)
            put_cell(l, c, render_value(l, json_view_member(item.value, c->name)));
}

static void put_attribute(struct layout *l, struct tc_slice name, struct tc_slice value) {
    if (value.len == 0)
        return;
    const size_t width = render_name(l, name);
    tc_buf_append_slice(l->out, tc_buf_slice(&l->cell));
    repeat(l->out, ' ', width < l->label_width ? l->label_width - width : 0);
    tc_buf_append_str(l->out, " | ");
    sql_render_value(l->out, value, SQL_FORMAT_TABLE);
    end_line(l->out);
}

static void put_lists(struct layout *l, const struct sql_grid *grid) {
    struct json_cursor item = json_view_open(grid->items, &l->arena);
    for (uint64_t n = grid->items_before + 1; json_view_next(&item); n++) {
        tc_buf_printf(l->out, "-- item %" PRIu64 "\n", n);
        for (const struct column *c = l->first; c && c->is_leading; c = c->next)
            put_attribute(l, c->name, json_view_member(item.value, c->name));
        struct json_cursor attribute = json_view_open(item.value, &l->arena);
        while (json_view_next(&attribute))
            if (!column_of(l, attribute.name)->is_leading)
                put_attribute(l, attribute.name, attribute.value);
    }
}

void sql_grid_render(struct tc_buf *out, const struct sql_grid *grid) {
    struct layout l = {.out = out};
    if (measure(&l, grid) <= grid->width_max)
        put_table(&l, grid);
    else
        put_lists(&l, grid);
    tc_buf_deinit(&l.cell);
    tc_map_deinit(&l.by_name);
    tc_arena_deinit(&l.arena);
}
