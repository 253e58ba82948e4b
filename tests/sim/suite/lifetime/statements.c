/* The model's requests as PartiQL statements. */
#include "core/json/json.h"
#include "sim/suite/lifetime/world.h"

enum {
    PARTIQL_SEED_PERIOD = 6,
};

struct statement {
    uint32_t key;
    const struct life_item *item;
    struct tc_buf text;
    struct tc_buf parameters;
};

bool life_uses_partiql(uint32_t stamp) {
    return life.suite->seed % PARTIQL_SEED_PERIOD == 0 && stamp % 3 != 0;
}

static void add_name(struct statement *s, const char *before, unsigned attribute, uint8_t quote) {
    const struct tc_slice name = life_attribute_name(attribute);
    tc_buf_printf(&s->text, "%s%c", before, quote);
    for (size_t i = 0; i < name.len; i++) {
        if (name.data[i] == quote)
            tc_buf_append_u8(&s->text, quote);
        tc_buf_append_u8(&s->text, name.data[i]);
    }
    tc_buf_append_u8(&s->text, quote);
}

static void add_value(struct statement *s, const char *before, unsigned attribute) {
    tc_buf_printf(&s->text, "%s?", before);
    tc_buf_append_str(&s->parameters, s->parameters.len ? "," : "");
    (void)life_value_write(&s->parameters, attribute, s->key, s->item);
}

static void add_equality(struct statement *s, const char *before, unsigned attribute) {
    add_name(s, before, attribute, '"');
    add_value(s, " = ", attribute);
}

static void add_key_condition(struct statement *s) {
    add_equality(s, " WHERE ", LIFE_PARTITION_KEY);
    add_equality(s, " AND ", LIFE_SORT_KEY);
}

static void build_insert(struct statement *s, const char *table) {
    tc_buf_printf(&s->text, "INSERT INTO \"%s\" VALUE ", table);
    for (unsigned i = 0; i < LIFE_ATTRIBUTES; i++)
        if (life_item_has(s->item, i)) {
            add_name(s, s->parameters.len ? ", " : "{", i, '\'');
            add_value(s, ": ", i);
        }
    tc_buf_append_u8(&s->text, '}');
}

static void build_update(struct statement *s, const char *table) {
    const unsigned count = life_profile.dimensions > 0 ? LIFE_ATTRIBUTES : LIFE_VECTOR;
    tc_buf_printf(&s->text, "UPDATE \"%s\"", table);
    for (unsigned i = 0; i < count; i++)
        if (!life_item_has(s->item, i))
            add_name(s, " REMOVE ", i, '"');
        else if (i != LIFE_PARTITION_KEY && i != LIFE_SORT_KEY)
            add_equality(s, " SET ", i);
    add_key_condition(s);
}

/* Append the statement as a JSON object that begins with `members`, and free it. */
static void finish_statement(struct statement *s, const char *members, struct tc_buf *b) {
    struct tc_buf json = {0};
    json_put_string(&json, tc_buf_slice(&s->text));
    suite_json_append(b, "{%s'Parameters':[%.*s],'Statement':", members,
                      TC_SLICE_ARGS(tc_buf_slice(&s->parameters)));
    suite_json_protect(b, tc_buf_slice(&json));
    tc_buf_append_u8(b, '}');
    tc_buf_deinit(&json);
    tc_buf_deinit(&s->text);
    tc_buf_deinit(&s->parameters);
}

bool life_statement_write(struct tc_buf *b, const struct life_table *t, uint32_t key,
                          const struct life_item *item) {
    const struct life_item old = life_model_item(t, key);
    struct statement s = {.key = key, .item = item};
    if (item->stamp != 0 && old.expires_s != 0)
        return false;
    if (item->stamp == 0) {
        tc_buf_printf(&s.text, "DELETE FROM \"%s\"", t->name);
        add_key_condition(&s);
    } else if (old.stamp == 0) {
        build_insert(&s, t->name);
    } else {
        build_update(&s, t->name);
    }
    finish_statement(&s, "", b);
    return true;
}

void life_statement_query(struct tc_buf *b, const struct life_table *t, uint32_t key) {
    struct statement s = {.key = key};
    tc_buf_printf(&s.text, "SELECT * FROM \"%s\".\"%s\"", t->name, life_index_name(LIFE_LOCAL));
    add_equality(&s, " WHERE ", LIFE_PARTITION_KEY);
    finish_statement(&s, "'ConsistentRead':true,", b);
}
