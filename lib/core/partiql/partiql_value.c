/* Parses literals and parameters into the item encoding. */
#include "core/partiql/partiql_private.h"

#include "core/item/item_fits.h"
#include "core/number/number.h"

#define INVALID "One or more parameter values were invalid: "

static const char too_deep[] = "Nesting Levels have exceeded supported limits: Attributes in the "
                               "item have nested levels beyond supported limit";
static const char too_large[] = "Item size has exceeded the maximum allowed size";

/* The encoded values between a container's brackets. A map's names and values alternate. */
struct elements {
    struct tc_buf bytes;
    size_t count;
    struct item_builder sorted;
};

static tc_err append_value(struct partiql_parser *p, unsigned level, struct tc_buf *out);

static struct item_value take_element(struct tc_slice *rest) {
    struct item_value v = item_value_at(*rest);
    *rest = tc_slice_from(*rest, v.encoded.len);
    return v;
}

static tc_err finish_list(struct partiql_parser *p, struct elements *e, struct tc_buf *out) {
    (void)p;
    item_put_container(out, ITEM_L, e->count, tc_buf_slice(&e->bytes));
    return TC_OK;
}

static tc_err finish_map(struct partiql_parser *p, struct elements *e, struct tc_buf *out) {
    for (struct tc_slice rest = tc_buf_slice(&e->bytes); rest.len > 0;) {
        struct item_value name = take_element(&rest);
        if (name.type != ITEM_S || name.body.len == 0 || name.body.len > ITEM_NAME_BYTES_MAX)
            return partiql__fail(p->diag,
                                 INVALID "Attribute names must be strings of 1 to 65535 bytes");
        item_builder_add(&e->sorted, name.body, take_element(&rest).encoded);
    }
    if (item_builder_finish_map(&e->sorted, out) != TC_OK)
        return partiql__fail(p->diag, INVALID "A map contains the same attribute name twice");
    return TC_OK;
}

static tc_err finish_set(struct partiql_parser *p, struct elements *e, struct tc_buf *out) {
    if (e->count == 0)
        return partiql__fail(p->diag, "Empty bags are not supported");
    enum item_type of = item_value_at(tc_buf_slice(&e->bytes)).type;
    for (struct tc_slice rest = tc_buf_slice(&e->bytes); rest.len > 0;) {
        struct item_value v = take_element(&rest);
        if (v.type != of || (of != ITEM_S && of != ITEM_N && of != ITEM_B))
            return partiql__fail(p->diag, "Unsupported data type in Bag. A set contains only "
                                          "strings, only numbers or only binary values");
        item_builder_add(&e->sorted, v.body, v.encoded);
    }
    struct item_attr *members = e->sorted.attrs;
    item_sort_attrs(members, e->count);
    for (size_t i = 1; i < e->count; i++)
        if (tc_slice_eq(members[i - 1].name, members[i].name))
            return partiql__fail(p->diag, INVALID "Input collection contains duplicates.");
    enum item_type type = of == ITEM_S ? ITEM_SS : of == ITEM_N ? ITEM_NS : ITEM_BS;
    struct tc_buf body = {0};
    for (size_t i = 0; i < e->count; i++)
        item_put_element(&body, type, members[i].name);
    item_put_container(out, type, e->count, tc_buf_slice(&body));
    tc_buf_deinit(&body);
    return TC_OK;
}

static const struct container {
    const char *open, *close;
    bool has_names;
    tc_err (*finish)(struct partiql_parser *p, struct elements *e, struct tc_buf *out);
} containers[] = {
    {"[", "]", false, finish_list},
    {"{", "}", true, finish_map},
    {"<<", ">>", false, finish_set},
};

static tc_err parse_elements(struct partiql_parser *p, const struct container *c, unsigned level,
                             struct elements *e) {
    if (partiql__accept(p, c->close))
        return TC_OK;
    do {
        if (c->has_names) {
            TC_TRY(append_value(p, level, &e->bytes));
            TC_TRY(partiql__expect(p, ":"));
        }
        TC_TRY(append_value(p, level, &e->bytes));
        e->count++;
    } while (partiql__accept(p, ","));
    return partiql__expect(p, c->close);
}

static tc_err append_container(struct partiql_parser *p, const struct container *c, unsigned level,
                               struct tc_buf *out) {
    if (level > ITEM_DEPTH_MAX)
        return partiql__fail(p->diag, too_deep);
    struct elements e = {0};
    tc_err err = parse_elements(p, c, level + 1, &e);
    if (err == TC_OK)
        err = c->finish(p, &e, out);
    tc_buf_deinit(&e.bytes);
    item_builder_deinit(&e.sorted);
    return err;
}

static tc_err append_number(struct partiql_parser *p, struct tc_buf *out) {
    bool negative = !partiql__accept(p, "+") && partiql__accept(p, "-");
    if (p->token.kind != TOKEN_NUMBER)
        return partiql__fail_expected(
            p, p->token.kind == TOKEN_QUOTED ? "a value (strings need single quotes)" : "a value");
    struct tc_buf text = {0};
    struct number number;
    enum number_fault fault;
    tc_buf_append_u8(&text, negative ? '-' : '+');
    tc_buf_append_slice(&text, p->token.text);
    tc_err err = number_parse(tc_buf_slice(&text), &number, &fault);
    tc_buf_deinit(&text);
    if (err != TC_OK)
        return partiql__fail(p->diag, number_fault_text(fault));
    item_put_number_bytes(out, number_slice(&number));
    partiql__advance(p);
    return TC_OK;
}

static tc_err append_value(struct partiql_parser *p, unsigned level, struct tc_buf *out) {
    for (size_t i = 0; i < sizeof containers / sizeof *containers; i++)
        if (partiql__accept(p, containers[i].open))
            return append_container(p, &containers[i], level, out);
    if (partiql__accept(p, "?")) {
        if (p->parameters_used == p->source->parameter_count)
            return partiql__fail(p->diag, PARTIQL_PARAMETER_COUNT);
        tc_buf_append_slice(out, p->source->parameters[p->parameters_used++]);
    } else if (p->token.kind == TOKEN_STRING) {
        struct tc_slice text;
        TC_TRY(partiql__take_text(p, &text));
        item_put_string(out, text);
    } else if (partiql__accept(p, "TRUE")) {
        item_put_bool(out, true);
    } else if (partiql__accept(p, "FALSE")) {
        item_put_bool(out, false);
    } else if (partiql__accept(p, "NULL")) {
        item_put_null(out);
    } else {
        return append_number(p, out);
    }
    return TC_OK;
}

/* A parameter inside a literal can make the result too deep, which the callers check. */
static tc_err parse_unchecked(struct partiql_parser *p, unsigned level,
                              struct tc_slice *ret_value) {
    struct tc_buf value = {0};
    tc_err err = append_value(p, level, &value);
    if (err == TC_OK && value.len > ITEM_ENCODED_BYTES_MAX)
        err = partiql__fail(p->diag, too_large);
    return partiql__keep(p->arena, err, &value, ret_value);
}

tc_err partiql__parse_value(struct partiql_parser *p, struct tc_slice *ret_value) {
    TC_TRY(parse_unchecked(p, /* level= */ 1, ret_value));
    return item_value_check(*ret_value) == TC_OK ? TC_OK : partiql__fail(p->diag, too_deep);
}

tc_err partiql__parse_item(struct partiql_parser *p, struct tc_slice *ret_item) {
    struct tc_slice encoded, at = p->token.text;
    TC_TRY(parse_unchecked(p, /* level= */ 0, &encoded));
    struct item_value map = item_value_at(encoded);
    if (map.type != ITEM_M)
        return partiql__fail_at(p, "INSERT requires a single map, such as {'id': 1},", at);
    if (item_check(map.body) != TC_OK)
        return partiql__fail(p->diag, too_deep);
    if (!item_fits(map.body))
        return partiql__fail(p->diag, too_large);
    *ret_item = map.body;
    return TC_OK;
}
