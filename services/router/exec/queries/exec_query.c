/* Validates a Query or Scan and translates it into a range of storage keys. */
#include "base/name_text.h"
#include "core/cluster/format_levels.h"
#include "core/key/key.h"
#include "router/exec/access/exec_access.h"
#include "router/exec/queries/exec_page.h"
#include "router/exec/records/exec_record.h"

#define OUTSIDE_PREDICATE "The provided starting key does not match the range key predicate"

static const struct api_read_page *page_request(const struct exec_op *op) {
    return op->req->input;
}

/* Return true if the key has exactly the key attributes of the table or index. Types are not
 * checked. */
static bool names_fit(const struct exec_op *op, const struct exec_page *p, struct tc_slice key) {
    const Tercet__Pb__TableDescriptor *d = op->table->descriptor;
    struct item_value v;
    if (p->index)
        return exec__index_names_fit(p->index, key);
    for (size_t i = 0; i < d->n_keys; i++)
        if (!item_get(key, proto_slice(d->keys[i]->name), &v))
            return false;
    return item_iter(key).left == schema_key_name_count(d);
}

bool exec__page_set_start(struct exec_op *op) {
    struct exec_page *p = op->state;
    const Tercet__Pb__TableDescriptor *d = op->table->descriptor;
    struct tc_slice key = page_request(op)->exclusive_start_key;
    struct tc_buf base = {0}, why = {0};
    if (key.data == NULL)
        return true;
    bool fits = names_fit(op, p, key);
    if (fits) {
        exec__project_key(d, key, &base);
        fits = exec__key_of_key(d, tc_buf_slice(&base), &p->after, &why) == TC_OK &&
               (p->index == NULL || exec__index_start_key(p->index, key, &p->after));
    }
    if (!fits)
        tc_buf_append_str(&op->diag, "The provided starting key is invalid");
    tc_buf_deinit(&base);
    tc_buf_deinit(&why);
    return fits;
}

static bool forbid_key(struct exec_op *op, struct tc_slice name) {
    if (expr_forbid_key(tc_buf_slice(&op->programs.filter), name, &op->diag) == TC_OK)
        return true;
    if (page_request(op)->filter_conditions.set) {
        tc_buf_clear(&op->diag);
        tc_buf_printf(&op->diag,
                      "QueryFilter can only contain non-primary key attributes: Primary key "
                      "attribute: %s",
                      tc_name_text(name).text);
    }
    return false;
}

/* A filter must not use the key attributes of the table or index that is queried. */
static bool forbid_keys_in_filter(struct exec_op *op, const struct expr_key_schema *schema) {
    if (op->programs.filter.len == 0)
        return true;
    for (size_t i = 0; i < schema->hash_count; i++)
        if (!forbid_key(op, schema->hash[i].name))
            return false;
    for (size_t i = 0; i < schema->sort_count; i++)
        if (!forbid_key(op, schema->sort[i].name))
            return false;
    return true;
}

static bool match_key(struct exec_op *op, const struct expr_key_schema *schema,
                      struct expr_key_range *ret_range) {
    const struct api_read_page *in = page_request(op);
    bool ok =
        in->key_conditions.set
            ? exec__compile_key_conditions(op, &in->key_conditions, schema, ret_range)
            : expr_match_key_condition(op->key_condition, schema, ret_range, &op->diag) == TC_OK;
    return ok && forbid_keys_in_filter(op, schema);
}

/* Check that the start key is inside the range of the key condition. */
static bool starts_inside(struct exec_op *op, const struct exec_page *p,
                          const struct expr_key_range *range) {
    struct tc_buf prefix = {0};
    if (p->after.len == 0)
        return true;
    if (p->index)
        exec__index_prefix(p->index, range, &prefix);
    else
        key_append_hash(&prefix, item_value_at(range->hash[0]));
    bool inside = tc_slice_has_prefix(tc_buf_slice(&p->after), tc_buf_slice(&prefix));
    tc_buf_deinit(&prefix);
    if (!inside)
        tc_buf_append_str(&op->diag,
                          "The provided starting key is outside query boundaries based on "
                          "provided conditions");
    else if (!key_in_range(tc_buf_slice(&p->after), tc_buf_slice(&p->start), tc_buf_slice(&p->end)))
        tc_buf_append_str(&op->diag, OUTSIDE_PREDICATE);
    return op->diag.len == 0;
}

static bool check_scalar_keys(struct exec_op *op) {
    const Tercet__Pb__TableDescriptor *d = op->table->descriptor;
    return exec__check_scalar_keys(d, tc_buf_slice(&op->programs.projection), &op->diag) &&
           exec__check_scalar_keys(d, tc_buf_slice(&op->programs.filter), &op->diag);
}

/* Return true if reaching the last row should omit LastEvaluatedKey. In recorded responses,
 * DynamoDB does so for an ascending query without a filter, unless the sort key condition is > or
 * >=. */
static bool omits_last_key_at_end(const struct exec_op *op, const struct exec_page *p,
                                  const struct expr_key_range *from,
                                  const struct expr_key_range *to) {
    enum expr_sort_op last = to->op != EXPR_SORT_ALL ? to->op : from->op;
    return !p->reverse && op->programs.filter.len == 0 && last != EXPR_SORT_GT &&
           last != EXPR_SORT_GE;
}

/* Record the key for Contributor Insights. A read of a local index counts toward the table's
 * key. */
static void note_key(struct exec_page *p, const struct expr_key_range *range) {
    if (p->index && p->index->def->global)
        exec__index_prefix(p->index, range, &p->watched);
    else
        key_append_hash(&p->watched, item_value_at(range->hash[0]));
}

static void storage_range(const struct exec_page *p, const struct expr_key_range *range,
                          struct tc_buf *start, struct tc_buf *end) {
    if (p->index)
        exec__index_range(p->index, range, start, end);
    else
        exec__key_range(range, start, end);
}

bool exec__page_set_range(struct exec_op *op, const struct expr_key_range *from,
                          const struct expr_key_range *to) {
    struct exec_page *p = op->state;
    storage_range(p, from, &p->start, &p->end);
    if (to != from) {
        struct tc_buf unused = {0};
        tc_buf_clear(&p->end);
        storage_range(p, to, &unused, &p->end);
        tc_buf_deinit(&unused);
    }
    p->tell_end = omits_last_key_at_end(op, p, from, to);
    if (exec__has_insights(op->table->descriptor, p->index ? p->index->descriptor : NULL))
        note_key(p, from);
    return starts_inside(op, p, from);
}

static bool prepare_query(struct exec_op *op) {
    struct exec_index *index = NULL;
    struct expr_key_range range;
    if (page_request(op)->index_name.data != NULL &&
        !exec__index_find(op, /* query= */ true, &index))
        return false;
    struct expr_key_schema schema =
        index ? schema_index_key(index->def) : schema_table_key(op->table->descriptor);
    struct exec_page *p = exec__page_new(op);
    p->index = index;
    p->reverse = page_request(op)->forward == API_FALSE;
    return exec__page_set_start(op) && match_key(op, &schema, &range) && check_scalar_keys(op) &&
           exec__page_set_range(op, &range, &range);
}

/* An empty page is a safe response, so it is also the one if the level is unknown. */
static void reject_final_start(struct route_call *call, tc_err err, const ProtobufCMessage *reply,
                               const Tercet__Pb__Partition *partition) {
    struct exec_op *op = call->user;
    struct system_record level;
    bool found;
    (void)partition;
    if (exec__record_decode(err, reply, &level, &found) != TC_OK || !found ||
        level.version < FORMAT_LEVEL_FINAL_KEYS)
        exec__page_run(op);
    else if (op->table->descriptor->n_keys == 1)
        exec__fail(op, API_VALIDATION,
                   "The query can return at most one row and cannot be restarted");
    else
        exec__fail(op, API_VALIDATION, OUTSIDE_PREDICATE);
}

static void query_found(struct exec_op *op) {
    if (!prepare_query(op)) {
        exec__invalid(op);
        return;
    }
    const struct exec_page *p = op->state;
    if (exec__page_is_final_key(op, tc_buf_slice(&p->after)))
        exec__record_read(op, SYSTEM_KIND_LEVEL, TC_SLICE_LIT("formats"), reject_final_start, 0);
    else
        exec__page_run(op);
}

static void scan_found(struct exec_op *op) {
    const struct api_read_page *in = page_request(op);
    struct exec_index *index = NULL;
    if (in->index_name.data != NULL && !exec__index_find(op, /* query= */ false, &index)) {
        exec__invalid(op);
        return;
    }
    struct exec_page *p = exec__page_new(op);
    p->index = index;
    if (in->total_segments.set)
        key_append_segment((uint32_t)in->segment.value, (uint32_t)in->total_segments.value,
                           &p->start, &p->end);
    if (!exec__page_set_start(op) || !check_scalar_keys(op)) {
        exec__invalid(op);
        return;
    }
    if (p->after.len &&
        !key_in_range(tc_buf_slice(&p->after), tc_buf_slice(&p->start), tc_buf_slice(&p->end))) {
        exec__fail(op, API_VALIDATION,
                   "The provided starting key is invalid: Invalid ExclusiveStartKey. Please use "
                   "ExclusiveStartKey with correct Segment. TotalSegments: %lld Segment: %lld",
                   (long long)in->total_segments.value, (long long)in->segment.value);
        return;
    }
    exec__page_run(op);
}

/* Check the rules of a key condition that do not depend on the key schema. */
static bool check_key_condition(struct exec_op *op) {
    return op->key_condition == NULL ||
           expr_check_key_condition(op->key_condition, &op->diag) == TC_OK;
}

static void run_query_or_scan(struct exec_op *op) {
    if (op->req->op->op == API_OP_QUERY)
        query_found(op);
    else
        scan_found(op);
}

/* If the lookup failed, continue with the cached table record. */
static void newest_found(struct route_find *f, tc_err err, struct route_table *table) {
    struct exec_op *op = f->user;
    if (err == TC_OK && exec__has_data(table)) {
        struct route_table *old = op->table;
        op->table = table;
        table = old;
    }
    route_table_unref(table);
    if (exec__may_use(op, op->table->descriptor))
        op->found(op);
}

void exec__refresh_table(struct exec_op *op, void (*next)(struct exec_op *op)) {
    const struct api_read_page *in = page_request(op);
    op->found = next;
    op->find = (struct route_find){
        .name = in->table_name, .deadline_ns = op->deadline_ns, .done = newest_found, .user = op};
    op->find.trace = op->req->trace;
    route_find_newest(op->exec->route, &op->find);
}

/* The cached record may lack an index that was created through another router. */
void exec__refresh_for_index(struct exec_op *op, void (*next)(struct exec_op *op)) {
    if (page_request(op)->index_name.data == NULL || exec__index_is_readable(op))
        next(op);
    else
        exec__refresh_table(op, next);
}

static void table_found(struct exec_op *op) {
    exec__refresh_for_index(op, run_query_or_scan);
}

void exec__read_page(struct exec_op *op) {
    struct api_read_page *in = (struct api_read_page *)(uintptr_t)op->req->input;
    struct exec_expressions x = {.key_condition = in->key_condition_expression,
                                 .filter = in->filter_expression,
                                 .projection = in->projection_expression,
                                 .attributes_to_get = &in->attributes_to_get,
                                 .names = in->names.set ? &in->names.list : NULL,
                                 .values = in->values.set ? &in->values.list : NULL};
    if (exec__compile(op, &x) &&
        exec__compile_conditions(op, EXPR_FILTER, &in->filter_conditions, in->conditional_operator,
                                 &op->programs.filter) &&
        check_key_condition(op))
        exec__find_table(op, in->table_name, table_found);
    else
        exec__invalid(op);
}
