#include "router/exec/test/fault_rules.h"

#include "base/assert.h"
#include "base/minmax.h"

#include <string.h>

#define BIT(operation) (1u << (operation))

enum {
    SINGLE_WRITES = BIT(FAULT_PUT_ITEM) | BIT(FAULT_UPDATE_ITEM) | BIT(FAULT_DELETE_ITEM),
    STATEMENTS = BIT(FAULT_STATEMENT) | BIT(FAULT_STATEMENT_BATCH),
    WRITE_TRANSACTIONS = BIT(FAULT_TRANSACT_WRITE) | BIT(FAULT_STATEMENT_TRANSACT),
    ALL_OPERATIONS = BIT(FAULT_SEARCH + 1) - BIT(FAULT_GET_ITEM),
};

/* The operations for which DynamoDB can produce each fault. */
static const unsigned operations_of[] = {
    [FAULT_THROTTLE] = ALL_OPERATIONS,
    [FAULT_UNPROCESSED] = BIT(FAULT_BATCH_GET) | BIT(FAULT_BATCH_WRITE),
    [FAULT_LATENCY] = ALL_OPERATIONS,
    [FAULT_ERROR_AFTER_WRITE] =
        SINGLE_WRITES | BIT(FAULT_BATCH_WRITE) | STATEMENTS | WRITE_TRANSACTIONS,
    [FAULT_STALE_READ] = BIT(FAULT_GET_ITEM) | BIT(FAULT_QUERY) | BIT(FAULT_SCAN) |
                         BIT(FAULT_BATCH_GET) | STATEMENTS,
    [FAULT_CONFLICT] = SINGLE_WRITES | STATEMENTS | WRITE_TRANSACTIONS | BIT(FAULT_TRANSACT_GET),
};

static bool applies_to(enum fault_kind kind, enum fault_operation operation) {
    TC_ASSERT(kind >= FAULT_THROTTLE && kind <= FAULT_CONFLICT);
    return (operations_of[kind] & BIT(operation)) != 0;
}

/* ---- names */

static struct tc_slice next_name(struct tc_slice *names) {
    const struct tc_slice name = tc_slice_cut(names, ',');
    return name.len > 0 && name.data[0] == ' ' ? tc_slice_from(name, 1) : name;
}

static struct tc_slice name_at(struct tc_slice names, unsigned number) {
    struct tc_slice name = TC_SLICE_EMPTY;
    for (unsigned i = 0; i < number; i++)
        name = next_name(&names);
    return name;
}

struct tc_slice fault_kind_name(enum fault_kind kind) {
    return name_at(TC_SLICE_LIT(FAULT_KIND_NAMES), kind);
}

struct tc_slice fault_operation_name(enum fault_operation operation) {
    return name_at(TC_SLICE_LIT(FAULT_OPERATION_NAMES), operation);
}

enum fault_operation fault_operation_find(const char *name) {
    struct tc_slice names = TC_SLICE_LIT(FAULT_OPERATION_NAMES);
    for (enum fault_operation operation = FAULT_GET_ITEM; names.len > 0; operation++)
        if (tc_slice_eq(next_name(&names), tc_slice_str(name)))
            return operation;
    return FAULT_NO_OPERATION;
}

/* ---- adding and removing */

static void explain_operations(const struct fault_rule *rule, struct tc_buf *why) {
    const char *separator = "";
    tc_buf_printf(why, "%.*s cannot happen to %.*s. It applies to: ",
                  TC_SLICE_ARGS(fault_kind_name(rule->kind)),
                  TC_SLICE_ARGS(fault_operation_name(rule->operation)));
    for (enum fault_operation o = FAULT_GET_ITEM; o <= FAULT_SEARCH; o++) {
        if (!applies_to(rule->kind, o))
            continue;
        tc_buf_printf(why, "%s%.*s", separator, TC_SLICE_ARGS(fault_operation_name(o)));
        separator = ", ";
    }
}

bool fault_rule_check(const struct fault_rule *rule, struct tc_buf *why) {
    if (rule->operation != FAULT_NO_OPERATION && !applies_to(rule->kind, rule->operation))
        explain_operations(rule, why);
    else if (rule->kind == FAULT_LATENCY && rule->delay_ms == 0)
        tc_buf_append_str(why, "Latency requires DelayMs");
    else if (rule->delay_ms > 0 && rule->kind != FAULT_LATENCY && rule->kind != FAULT_STALE_READ)
        tc_buf_append_str(why, "DelayMs applies only to Latency and StaleRead");
    else if (rule->items > 0 && rule->kind != FAULT_UNPROCESSED)
        tc_buf_append_str(why, "Items applies only to Unprocessed");
    else if (rule->has_seed && rule->probability_ppm == 0)
        tc_buf_append_str(why, "Seed requires Probability");
    else
        return true;
    return false;
}

const struct fault_rule *fault_rules_add(struct fault_rules *rules, const struct fault_rule *rule,
                                         uint64_t now_ns) {
    if (rules->count == FAULT_RULES_MAX)
        return NULL;
    struct fault_rule *added = &rules->at[rules->count++];
    *added = *rule;
    added->id = ++rules->last_id;
    added->added_ns = now_ns;
    added->matched = added->fired = 0;
    added->prng = tc_prng(rule->seed);
    return added;
}

static bool names_table(const struct fault_rule *rule, struct tc_slice table) {
    return tc_slice_eq(tc_slice_str(rule->table), table);
}

size_t fault_rules_remove(struct fault_rules *rules, uint64_t id, struct tc_slice table) {
    const size_t before = rules->count;
    rules->count = 0;
    for (size_t i = 0; i < before; i++) {
        const struct fault_rule rule = rules->at[i];
        if (id != 0 ? rule.id != id : table.len > 0 && !names_table(&rule, table))
            rules->at[rules->count++] = rule;
    }
    return before - rules->count;
}

/* ---- matching */

static bool covers_table(const struct fault_rule *rule, struct tc_slice table) {
    return rule->table[0] == '\0' || names_table(rule, table);
}

static bool is_spent(const struct fault_rule *rule) {
    return rule->count > 0 && rule->fired == rule->count;
}

uint64_t fault_rule_stale_since_ns(const struct fault_rule *rule, uint64_t now_ns) {
    const uint64_t delay_ns = rule->delay_ms * UINT64_C(1000000);
    return max_u64(rule->added_ns, delay_ns > 0 && now_ns > delay_ns ? now_ns - delay_ns : 0);
}

/* Return false if firing would change nothing for the access. */
static bool has_effect(const struct fault_rule *rule, const struct fault_access *a) {
    if (rule->kind == FAULT_STALE_READ)
        return a->written_ns > 0 && a->written_ns >= fault_rule_stale_since_ns(rule, a->now_ns);
    if (rule->kind != FAULT_UNPROCESSED)
        return true;
    const struct fault_position at = rule->table[0] == '\0' ? a->in_batch : a->in_table;
    return at.following < (rule->items > 0 ? rule->items : at.count / 2);
}

static bool matches(const struct fault_rule *rule, enum fault_operation operation,
                    const struct fault_access *access) {
    return (rule->operation == FAULT_NO_OPERATION || rule->operation == operation) &&
           applies_to(rule->kind, operation) && covers_table(rule, access->table) &&
           has_effect(rule, access);
}

static bool decide(struct fault_rule *rule, struct fault_request *request) {
    for (size_t i = 0; i < request->count; i++)
        if (request->decisions[i].rule_id == rule->id)
            return request->decisions[i].fires;
    /* The decisions can run out only if rules are replaced while the request runs. */
    if (is_spent(rule) || request->count == FAULT_RULES_MAX)
        return false;
    const bool fires = ++rule->matched > rule->skip &&
                       (rule->probability_ppm == 0 ||
                        tc_prng_chance(&rule->prng, rule->probability_ppm, FAULT_CERTAIN_PPM));
    rule->fired += fires;
    request->decisions[request->count++] = (struct fault_decision){rule->id, fires};
    return fires;
}

const struct fault_rule *fault_rules_fire(struct fault_rules *rules, struct fault_request *request,
                                          enum fault_kind kind, const struct fault_access *access) {
    for (size_t i = 0; i < rules->count; i++) {
        struct fault_rule *rule = &rules->at[i];
        if (rule->kind == kind && matches(rule, request->operation, access) &&
            decide(rule, request))
            return rule;
    }
    return NULL;
}

bool fault_rules_need_images(const struct fault_rules *rules, struct tc_slice table) {
    for (size_t i = 0; i < rules->count; i++) {
        const struct fault_rule *rule = &rules->at[i];
        if (rule->kind == FAULT_STALE_READ && !is_spent(rule) && covers_table(rule, table))
            return true;
    }
    return false;
}
