/* TercetTest.AddFault, ListFaults and RemoveFaults. */
#include "router/exec/test/exec_faults_private.h"

#include "core/json/json.h"
#include "daemon/worker.h"
#include "router/api/decode/api_shapes_private.h"
#include "router/exec/tables/exec_table.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

enum {
    PROBABILITY_CHARS_MAX = 64,
};

/* ---- parameters */

struct add_fault {
    unsigned kind, operation;
    struct tc_slice table_name, probability;
    struct api_integer count, skip, seed, delay_ms, items;
};

#define NUMBER_ROW(name, member, min, max)                                                         \
    {name, API_KIND_LONG, 0, AT(add_fault, member), NULL, NULL, min, max}

static const struct api_field add_rows[] = {
    {"Kind", API_KIND_ENUM, API_REQUIRED, AT(add_fault, kind), NULL, FAULT_KIND_NAMES, 0, 0},
    TABLE_ROW(add_fault, 0),
    ENUM_ROW("Operation", add_fault, operation, FAULT_OPERATION_NAMES),
    NUMBER_ROW("Count", count, 1, INT64_MAX),
    NUMBER_ROW("Skip", skip, 0, INT64_MAX),
    {"Probability", API_KIND_NUMBER, 0, AT(add_fault, probability), NULL, NULL, 0, 0},
    NUMBER_ROW("Seed", seed, 0, INT64_MAX),
    NUMBER_ROW("DelayMs", delay_ms, 1, FAULT_DELAY_MS_MAX),
    NUMBER_ROW("Items", items, 1, API_BATCH_GET_KEYS_MAX),
};
SHAPE(api_shape_add_fault, add_rows, add_fault);

struct remove_faults {
    struct api_integer id;
    struct tc_slice table_name;
};

static const struct api_field remove_rows[] = {
    {"Id", API_KIND_LONG, 0, AT(remove_faults, id), NULL, NULL, 1, INT64_MAX},
    TABLE_ROW(remove_faults, 0),
};
SHAPE(api_shape_remove_faults, remove_rows, remove_faults);

/* Return 0 if the number is absent, or is not a probability of at least one in a million. */
static uint32_t probability_ppm(struct tc_slice number) {
    char text[PROBABILITY_CHARS_MAX + 1];
    if (number.len == 0 || number.len > PROBABILITY_CHARS_MAX)
        return 0;
    (void)snprintf(text, sizeof text, "%.*s", TC_SLICE_ARGS(number));
    const double probability = strtod(text, NULL);
    if (!(probability >= 0.000001 && probability <= 1))
        return 0;
    return (uint32_t)(probability * 2 * FAULT_CERTAIN_PPM + 1) / 2; /* rounded */
}

static struct fault_rule rule_of(const struct add_fault *in) {
    struct fault_rule rule = {.kind = (enum fault_kind)in->kind,
                              .operation = (enum fault_operation)in->operation,
                              .skip = (uint64_t)in->skip.value,
                              .count = (uint64_t)in->count.value,
                              .probability_ppm = probability_ppm(in->probability),
                              .has_seed = in->seed.set,
                              .seed = (uint64_t)in->seed.value,
                              .delay_ms = (uint32_t)in->delay_ms.value,
                              .items = (uint32_t)in->items.value};
    if (in->table_name.len > 0)
        (void)snprintf(rule.table, sizeof rule.table, "%.*s", TC_SLICE_ARGS(in->table_name));
    return rule;
}

bool api_check_add_fault(struct api_decoder *d, const void *input) {
    const struct add_fault *in = input;
    const struct fault_rule rule = rule_of(in);
    struct tc_buf why = {0};
    if (!exec__faults_check_members(d, &api_shape_add_fault))
        return false;
    if (in->probability.len > 0 && rule.probability_ppm == 0)
        return api_invalid(d, "Probability must be from 0.000001 to 1");
    const bool ok =
        fault_rule_check(&rule, &why) || api_invalid(d, "%.*s", TC_SLICE_ARGS(tc_buf_slice(&why)));
    tc_buf_deinit(&why);
    return ok;
}

bool api_check_list_faults(struct api_decoder *d, const void *input) {
    (void)input;
    return exec__faults_check_members(d, &api_shape_nothing);
}

bool api_check_remove_faults(struct api_decoder *d, const void *input) {
    const struct remove_faults *in = input;
    return exec__faults_check_members(d, &api_shape_remove_faults) &&
           (!in->id.set || in->table_name.len == 0 ||
            api_invalid(d, "Give either Id or TableName, not both"));
}

/* ---- operations */

static void add_unless_zero(struct tc_buf *out, const char *key, uint64_t value) {
    if (value > 0)
        json_add_u64(out, key, value);
}

static void write_rule(struct tc_buf *out, const char *key, const struct fault_rule *rule) {
    json_add_object(out, key);
    json_add_u64(out, "Id", rule->id);
    json_add_string(out, "Kind", fault_kind_name(rule->kind));
    json_add_nonempty(out, "TableName", tc_slice_str(rule->table));
    json_add_nonempty(out, "Operation", fault_operation_name(rule->operation));
    add_unless_zero(out, "Count", rule->count);
    add_unless_zero(out, "Skip", rule->skip);
    if (rule->probability_ppm > 0) {
        json_add_key(out, "Probability");
        tc_buf_printf(out, "%g", (double)rule->probability_ppm / FAULT_CERTAIN_PPM);
        json_add_u64(out, "Seed", rule->seed);
    }
    add_unless_zero(out, "DelayMs", rule->delay_ms);
    add_unless_zero(out, "Items", rule->items);
    json_add_u64(out, "Matched", rule->matched);
    json_add_u64(out, "Fired", rule->fired);
    json_close(out, "}");
}

static void add_rule(struct exec_op *op) {
    const struct fault_rule rule = rule_of(op->req->input);
    struct exec_faults *f = exec__faults_lock(op->exec);
    const struct fault_rule *added = fault_rules_add(&f->rules, &rule, daemon_now_ns());
    if (added != NULL) {
        json_begin(op->req->out);
        write_rule(op->req->out, "Fault", added);
        json_close(op->req->out, "}");
    }
    exec__faults_unlock(f);
    if (added != NULL)
        exec__complete(op);
    else
        exec__fail(op, API_LIMIT_EXCEEDED,
                   "There are already %d faults, including those that have reached their count; "
                   "remove some with RemoveFaults or Reset",
                   FAULT_RULES_MAX);
}

static void on_table_read(struct route_call *call, tc_err err, const ProtobufCMessage *reply,
                          const Tercet__Pb__Partition *partition) {
    struct exec_op *op = call->user;
    const struct add_fault *in = op->req->input;
    (void)partition;
    Tercet__Pb__TableDescriptor *d =
        exec__table_decode(op, EXEC_MISSING_TABLE, in->table_name, err, reply);
    if (d == NULL)
        return;
    tercet__pb__table_descriptor__free_unpacked(d, NULL);
    add_rule(op);
}

/* The table must exist, because a rule with a misspelled name would let a test pass. */
void exec__add_fault(struct exec_op *op) {
    const struct add_fault *in = op->req->input;
    if (in->table_name.len > 0)
        exec__table_read(op, in->table_name, on_table_read);
    else
        add_rule(op);
}

void exec__list_faults(struct exec_op *op) {
    struct tc_buf *out = op->req->out;
    json_begin(out);
    json_add_array(out, "Faults");
    struct exec_faults *f = exec__faults_lock(op->exec);
    for (size_t i = 0; i < f->rules.count; i++)
        write_rule(out, NULL, &f->rules.at[i]);
    exec__faults_unlock(f);
    json_close(out, "]");
    exec__faults_list_timing(op);
}

void exec__remove_faults(struct exec_op *op) {
    const struct remove_faults *in = op->req->input;
    const size_t removed = exec__faults_remove(op->exec, (uint64_t)in->id.value, in->table_name);
    json_begin(op->req->out);
    json_add_u64(op->req->out, "Removed", removed);
    json_close(op->req->out, "}");
    if (!in->id.set)
        exec__faults_restore_timing(op, in->table_name);
    else if (removed > 0)
        exec__complete(op);
    else
        exec__fail(op, API_RESOURCE_NOT_FOUND,
                   "There is no fault with the id %" PRId64 "; ListFaults shows the current ones",
                   in->id.value);
}
