/* Decisions, strings, attribute values and items. */
#include "generate.h"

#define COUNT_OF(array) (sizeof(array) / sizeof *(array))

enum {
    KIB = 1024,
    MIB = 1024 * KIB,
    DISTINCT_MAX = 4,  /* elements of a list that have decisions of their own */
    RECURSION_MAX = 3, /* deeper values come from write_nested_value() */
};

static uint8_t next_byte(struct generator *g) {
    return g->at < g->input.len ? g->input.data[g->at++] : 0;
}

size_t gen_pick(struct generator *g, size_t count) {
    return next_byte(g) % count;
}

bool gen_chance(struct generator *g, unsigned one_in) {
    return next_byte(g) >= 256 - 256 / one_in;
}

size_t gen_count(struct generator *g, size_t usual) {
    static const size_t counts[] = {0,  1,  2,  3,  4,  5,  6,   11,  20,  21,
                                    25, 26, 32, 33, 50, 51, 100, 101, 300, 1000};
    if (!gen_chance(g, 12))
        return usual;
    if (gen_chance(g, 32)) /* rare, because such a request takes up to seconds */
        return gen_chance(g, 8) ? 1100000 : 70000;
    return counts[gen_pick(g, COUNT_OF(counts))];
}

bool gen_has_room(const struct generator *g) {
    return g->out.len + g->names.len + g->values.len < g->budget_bytes;
}

void gen_put(struct generator *g, const char *text) {
    tc_buf_append_str(&g->out, text);
}

void gen_repeat(struct generator *g, size_t count,
                void (*element)(struct generator *g, const void *arg), const void *arg) {
    const size_t outer = g->serial, first = g->at;
    for (size_t i = 0; i < count && (i == 0 || gen_has_room(g)); i++) {
        if (count > DISTINCT_MAX)
            g->at = first;
        g->serial = i;
        gen_put(g, i ? "," : "");
        element(g, arg);
    }
    g->serial = outer;
}

/* A limit of the API or of a layer behind it, or slightly less or more. */
static size_t edge_length(struct generator *g) {
    static const size_t limits[] = {0,         3,       36,       128,       255,       KIB,
                                    2 * KIB,   4 * KIB, 64 * KIB, 100 * KIB, 200 * KIB, 399 * KIB,
                                    400 * KIB, 1 * MIB, 2 * MIB,  4 * MIB,   8 * MIB,   16 * MIB};
    static const int offsets[] = {0, 1, -1, -4, -8, -12, -16, -64};
    const size_t limit = limits[gen_pick(g, COUNT_OF(limits))];
    const int64_t len = (int64_t)limit + offsets[gen_pick(g, COUNT_OF(offsets))];
    return len > 0 ? (size_t)len : 0;
}

static void fill_with(struct generator *g, const char *unit, size_t count) {
    const size_t unit_len = strlen(unit);
    const size_t used = g->out.len + g->names.len + g->values.len;
    const size_t room = gen_has_room(g) ? (g->budget_bytes - used) / unit_len : 0;
    const size_t len = (count < room ? count : room) * unit_len;
    if (len == 0)
        return;
    uint8_t *to = tc_buf_extend(&g->out, len);
    memcpy(to, unit, unit_len);
    for (size_t done = unit_len; done < len; done *= 2)
        memcpy(to + done, to, done < len - done ? done : len - done);
}

void gen_string(struct generator *g, const char *usual, bool unique) {
    static const char *const units[] = {"x", "x", "x", "x", "1", "\\u0000", "\xc3\xa9", "%s"};
    gen_put(g, "\"");
    if (gen_chance(g, 16)) {
        const size_t len = edge_length(g);
        gen_put(g, gen_chance(g, 4) ? usual : "");
        fill_with(g, units[gen_pick(g, COUNT_OF(units))], len);
    } else {
        gen_put(g, usual);
    }
    if (unique && g->serial > 0)
        tc_buf_printf(&g->out, "%zu", g->serial);
    gen_put(g, "\"");
}

const char *gen_attribute(struct generator *g) {
    static const char *const names[] = {"a", "b", "a", "b", "g", "n", "pk", "sk"};
    return names[gen_pick(g, COUNT_OF(names))];
}

void gen_number(struct generator *g) {
    static const char *const numbers[] = {
        "0",        "-1",           "9.9e125",
        "-9.9e125", "1e-130",       "1e126",
        "1e-131",   "1e2147483648", "99999999999999999999999999999999999999"};
    if (gen_chance(g, 8))
        tc_buf_printf(&g->out, "\"%s\"", numbers[gen_pick(g, COUNT_OF(numbers))]);
    else
        gen_string(g, "1", /* unique= */ true);
}

static void write_binary(struct generator *g) {
    static const char digits[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdef";
    const size_t n = g->serial;
    tc_buf_printf(&g->out, "\"%c%c%c%c", digits[n >> 15 & 31], digits[n >> 10 & 31],
                  digits[n >> 5 & 31], digits[n & 31]);
    if (gen_chance(g, 8)) {
        const size_t len = edge_length(g);
        fill_with(g, gen_chance(g, 2) ? "////" : "AAAA", len / 3);
    }
    gen_put(g, "\"");
}

static void write_scalar(struct generator *g, const void *type) {
    if (*(const char *)type == 'S')
        gen_string(g, "s", /* unique= */ true);
    else if (*(const char *)type == 'N')
        gen_number(g);
    else
        write_binary(g);
}

static void write_nested_value(struct generator *g) {
    static const size_t depths[] = {2, 16, 30, 31, 32, 33, 48, 50, 200, 100000};
    const size_t depth = gen_has_room(g) ? depths[gen_pick(g, COUNT_OF(depths))] : 0;
    const bool map = gen_chance(g, 2);
    for (size_t i = 0; i < depth; i++)
        gen_put(g, map ? "{\"M\":{\"a\":" : "{\"L\":[");
    gen_put(g, "{\"NULL\":true}");
    for (size_t i = 0; i < depth; i++)
        gen_put(g, map ? "}}" : "]}");
}

static void write_value(struct generator *g, const void *level);

static void write_attribute(struct generator *g, const void *level) {
    gen_string(g, g->serial % 2 ? "b" : "a", /* unique= */ g->serial > 1);
    gen_put(g, ":");
    write_value(g, level);
}

static void write_value(struct generator *g, const void *level) {
    static const char *const types[] = {"S", "N", "B", "BOOL", "SS", "NS", "BS", "S", "L", "M"};
    const size_t inner = *(const size_t *)level + 1;
    if (gen_chance(g, 32)) {
        write_nested_value(g);
        return;
    }
    const char *type = types[gen_pick(g, COUNT_OF(types) - (inner > RECURSION_MAX ? 2 : 0))];
    const bool map = type[0] == 'M', list = type[0] == 'L';
    tc_buf_printf(&g->out, "{\"%s\":", type);
    if (map || list || type[1] == 'S') {
        gen_put(g, map ? "{" : "[");
        gen_repeat(g, gen_count(g, 2),
                   map    ? write_attribute
                   : list ? write_value
                          : write_scalar,
                   map || list ? (const void *)&inner : type);
        gen_put(g, map ? "}" : "]");
    } else if (type[1] == 'O') {
        gen_put(g, "true");
    } else {
        write_scalar(g, type);
    }
    gen_put(g, "}");
}

void gen_value(struct generator *g) {
    const size_t level = 0;
    write_value(g, &level);
}

void gen_key_value(struct generator *g, const char *name) {
    if (gen_chance(g, 32)) {
        gen_value(g);
        return;
    }
    gen_put(g, name[0] == 'n' ? "{\"N\":" : "{\"S\":");
    write_scalar(g, name[0] == 'n' ? "N" : "S");
    gen_put(g, "}");
}

void gen_item(struct generator *g, bool key_only) {
    static const char *const keys[] = {"pk", "sk", "g", "n"};
    const size_t key_count = gen_chance(g, 16) ? gen_pick(g, 5) : key_only ? 2 : 4, level = 0;
    gen_put(g, "{");
    for (size_t i = 0; i < key_count; i++) {
        tc_buf_printf(&g->out, "%s\"%s\":", i ? "," : "", keys[i]);
        gen_key_value(g, keys[i]);
    }
    const size_t count = key_only ? 0 : gen_count(g, 2);
    gen_put(g, count && key_count ? "," : "");
    gen_repeat(g, count, write_attribute, &level);
    gen_put(g, "}");
}
