#include "router/exec/indexes/exec_index.h"

#include "core/expr/expr_tree.h"
#include "core/index/index_range.h"
#include "schema/schema.h"

static const struct api_read_page *page_request(const struct exec_op *op) {
    return op->req->input;
}

static bool refuse_read(struct exec_op *op, const char *text, struct tc_slice name,
                        const char *rest) {
    tc_buf_append_str(&op->diag, text);
    tc_buf_append_slice(&op->diag, name);
    tc_buf_append_str(&op->diag, rest);
    return false;
}

/* ---- attributes that the index does not project */

struct missing {
    const struct exec_index *x;
    struct tc_buf names; /* comma-separated, once for each use in the expression */
};

static bool has_attr(const struct index_attr *attrs, size_t count, struct tc_slice name) {
    for (size_t i = 0; i < count; i++)
        if (tc_slice_eq(attrs[i].name, name))
            return true;
    return false;
}

static bool is_projected(const struct exec_index *x, struct tc_slice name) {
    const struct index_schema *s = &x->schema;
    const struct index_def *def = x->def;
    if (def->projection == INDEX_ALL || tc_slice_eq(name, s->hash.name) ||
        (s->has_range && tc_slice_eq(name, s->range.name)) ||
        has_attr(def->hash, def->hash_count, name) || has_attr(def->range, def->range_count, name))
        return true;
    for (size_t i = 0; i < def->attribute_count; i++)
        if (tc_slice_eq(s->attributes[def->attribute_at + i], name))
            return true;
    return false;
}

static bool note_missing(void *user, struct tc_slice name) {
    struct missing *m = user;
    if (is_projected(m->x, name))
        return false;
    tc_buf_append_str(&m->names, m->names.len > 0 ? ", " : "");
    tc_buf_append_slice(&m->names, name);
    return false;
}

/* List the attributes that the program uses and the index does not project. The caller frees the
 * list. */
static struct tc_buf missing_names(const struct exec_index *x, const struct tc_buf *program) {
    struct missing m = {.x = x};
    (void)expr_visit_names(tc_buf_slice(program), note_missing, &m);
    return m.names;
}

/* A projection's program has its names sorted, so parse the expression again for their order. */
static void list_as_written(const struct exec_op *op, const struct exec_index *x,
                            struct tc_buf *names) {
    const struct api_read_page *in = page_request(op);
    struct expr_bindings bindings = in->names.list;
    struct expr_ctx ctx = {.names = in->names.set ? &bindings : NULL, .scratch = op->req->arena};
    struct missing m = {.x = x};
    struct tc_buf why = {0};
    const struct expr_node *root;
    if (expr_tree_parse(EXPR_PROJECTION, in->projection_expression, &ctx, &root, &why) == TC_OK) {
        for (const struct expr_node *action = root->first; action != NULL; action = action->next)
            (void)note_missing(&m, action->first->elems->text);
        tc_buf_deinit(names);
        *names = m.names;
    }
    tc_buf_deinit(&why);
}

static bool fail_missing(struct exec_op *op, const char *index, struct tc_slice name,
                         const char *lacks, struct tc_buf *names) {
    if (names->len > 0) {
        tc_buf_printf(&op->diag, "One or more parameter values were invalid: %s %.*s %s[", index,
                      TC_SLICE_ARGS(name), lacks);
        tc_buf_append_slice(&op->diag, tc_buf_slice(names));
        tc_buf_append_u8(&op->diag, ']');
    }
    tc_buf_deinit(names);
    return op->diag.len == 0;
}

static bool check_global(struct exec_op *op, const struct exec_index *x) {
    struct tc_slice name = x->def->name;
    if (page_request(op)->consistent_read == API_TRUE)
        return refuse_read(op, "Consistent reads are not supported on global secondary indexes",
                           TC_SLICE_EMPTY, "");
    if (page_request(op)->select == API_SELECT_ALL_ATTRIBUTES && x->def->projection != INDEX_ALL)
        return refuse_read(
            op,
            "One or more parameter values were invalid: Select type ALL_ATTRIBUTES is "
            "not supported for global secondary index ",
            name, " because its projection type is not ALL");
    struct tc_buf names = missing_names(x, &op->programs.projection);
    if (names.len > 0 && page_request(op)->projection_expression.data != NULL)
        list_as_written(op, x, &names);
    return fail_missing(op, "Global secondary index", name, "does not project ", &names);
}

/* Only Query is checked. A Scan may filter on an unprojected attribute, which counts as absent. */
static bool check_query_filter(struct exec_op *op, const struct exec_index *x) {
    struct tc_buf names = missing_names(x, &op->programs.filter);
    return fail_missing(op, "Secondary index", x->def->name,
                        "does not project one or more filter attributes: ", &names);
}

/* Return true if complete items must be fetched from the table, which only a local index can do. */
static bool needs_items(const struct exec_op *op, const struct exec_index *x) {
    if (x->def->projection == INDEX_ALL)
        return false;
    struct tc_buf names = missing_names(x, &op->programs.projection);
    bool lacks = names.len > 0;
    tc_buf_deinit(&names);
    return lacks || page_request(op)->select == API_SELECT_ALL_ATTRIBUTES;
}

static void add_name(struct tc_slice *names, size_t *count, struct tc_slice name) {
    for (size_t i = 0; i < *count; i++)
        if (tc_slice_eq(names[i], name))
            return;
    names[(*count)++] = name;
}

/* List the key attributes of the index and the table, without duplicates. Even one key can repeat a
 * name; see schema_key_name_count. */
static size_t key_names(const struct exec_index *x,
                        struct tc_slice names[2 + 2 * INDEX_KEY_ATTRS_MAX]) {
    const struct index_def *def = x->def;
    size_t count = 0;
    for (size_t i = 0; i < def->hash_count; i++)
        add_name(names, &count, def->hash[i].name);
    for (size_t i = 0; i < def->range_count; i++)
        add_name(names, &count, def->range[i].name);
    add_name(names, &count, x->schema.hash.name);
    if (x->schema.has_range)
        add_name(names, &count, x->schema.range.name);
    return count;
}

bool exec__index_is_readable(const struct exec_op *op) {
    const Tercet__Pb__IndexDescriptor *x =
        schema_live_index(op->table->descriptor, page_request(op)->index_name);
    return x != NULL && x->vector == NULL && x->status != TERCET__PB__TABLE_STATUS__TABLE_CREATING;
}

bool exec__index_find(struct exec_op *op, bool query, struct exec_index **ret_index) {
    const Tercet__Pb__TableDescriptor *d = op->table->descriptor;
    struct tc_slice name = page_request(op)->index_name;
    const Tercet__Pb__IndexDescriptor *descriptor = schema_live_index(d, name);
    if (descriptor == NULL)
        return refuse_read(op, "The table does not have the specified index: ", name, "");
    if (descriptor->vector) /* only one of DynamoDB's two messages ends with a period */
        return refuse_read(op,
                           query ? "Query operation not supported on this index type."
                                 : "Scan operation not supported on this index type",
                           TC_SLICE_LIT(""), "");
    if (descriptor->status == TERCET__PB__TABLE_STATUS__TABLE_CREATING)
        return refuse_read(op, "Cannot read from backfilling global secondary index: ", name, "");
    struct exec_index *x = tc_arena_calloc(op->req->arena, 1, sizeof *x);
    TC_ASSERT(x != NULL); /* a few KiB, far below the arena's limit */
    if (schema_of_index(d, descriptor, &x->schema) != TC_OK)
        return refuse_read(op, "The index's record is damaged: ", name, "");
    x->descriptor = descriptor;
    x->def = &x->schema.defs[0];
    *ret_index = x;
    if (x->def->global && !check_global(op, x))
        return false;
    x->fetch = !x->def->global && needs_items(op, x);
    return !query || check_query_filter(op, x);
}

/* ---- keys and ranges */

static void take_values(const struct tc_slice *encoded, size_t count, struct item_value *ret) {
    for (size_t i = 0; i < count; i++)
        ret[i] = item_value_at(encoded[i]);
}

static enum index_compare compare_of(enum expr_sort_op op) {
    switch (op) {
    case EXPR_SORT_EQ:
        return INDEX_EQ;
    case EXPR_SORT_LT:
        return INDEX_LT;
    case EXPR_SORT_LE:
        return INDEX_LE;
    case EXPR_SORT_GT:
        return INDEX_GT;
    case EXPR_SORT_GE:
        return INDEX_GE;
    case EXPR_SORT_BETWEEN:
        return INDEX_BETWEEN;
    case EXPR_SORT_BEGINS_WITH:
        return INDEX_BEGINS_WITH;
    case EXPR_SORT_ALL:
        break;
    }
    return INDEX_ANY;
}

void exec__index_range(const struct exec_index *x, const struct expr_key_range *range,
                       struct tc_buf *start, struct tc_buf *end) {
    struct item_value hash[INDEX_KEY_ATTRS_MAX], equal[INDEX_KEY_ATTRS_MAX];
    struct index_condition c = {.hash = hash,
                                .equal = equal,
                                .equal_count = range->equal_count,
                                .compare = compare_of(range->op)};
    take_values(range->hash, x->def->hash_count, hash);
    take_values(range->equal, range->equal_count, equal);
    if (range->op != EXPR_SORT_ALL)
        c.low = item_value_at(range->low);
    if (range->op == EXPR_SORT_BETWEEN)
        c.high = item_value_at(range->high);
    index_range(x->def, &c, start, end);
}

void exec__index_prefix(const struct exec_index *x, const struct expr_key_range *range,
                        struct tc_buf *out) {
    struct item_value hash[INDEX_KEY_ATTRS_MAX];
    take_values(range->hash, x->def->hash_count, hash);
    index_append_hash(x->def, hash, out);
}

bool exec__index_names_fit(const struct exec_index *x, struct tc_slice key) {
    struct tc_slice names[2 + 2 * INDEX_KEY_ATTRS_MAX];
    struct item_value v;
    size_t count = key_names(x, names);
    for (size_t i = 0; i < count; i++)
        if (!item_get(key, names[i], &v))
            return false;
    return item_iter(key).left == count;
}

bool exec__index_start_key(const struct exec_index *x, struct tc_slice key, struct tc_buf *out) {
    struct tc_buf base = {0};
    tc_buf_clear(out);
    bool fits = index_base_key(&x->schema, key, &base) &&
                index_row_key(&x->schema, x->def, key, tc_buf_slice(&base), out);
    tc_buf_deinit(&base);
    return fits;
}

void exec__index_project_key(const struct exec_index *x, struct tc_slice item, struct tc_buf *out) {
    struct tc_slice names[2 + 2 * INDEX_KEY_ATTRS_MAX];
    struct item_builder b = {0};
    size_t count = key_names(x, names);
    for (size_t i = 0; i < count; i++) {
        struct item_value v;
        if (item_get(item, names[i], &v))
            item_builder_add(&b, names[i], v.encoded);
    }
    tc_err err = item_builder_finish(&b, out);
    TC_ASSERT(err == TC_OK);
    item_builder_deinit(&b);
}

bool exec__check_indexes(const Tercet__Pb__TableDescriptor *d, struct tc_slice item,
                         struct tc_slice base_key, struct tc_buf *diag) {
    struct index_schema schema;
    struct index_fault fault;
    if (schema_of_table(d, &schema) != TC_OK ||
        index_item_check(&schema, item, TC_SLICE_EMPTY, base_key, &fault))
        return true; /* storage rejects the write if the table record is invalid */
    index_fault_text(&fault, /* updated= */ false, diag);
    return false;
}

void exec__index_address_call(const struct exec_index *x, struct route_call *call) {
    Tercet__Pb__RangeRequest *r = &call->request.range;
    if (x->def->global) {
        call->table_id = x->def->table_id;
        return;
    }
    r->auxiliary = true;
    r->index_id = x->def->id;
    r->fetch = x->fetch;
}
