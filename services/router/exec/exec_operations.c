#include "router/exec/exec_operations.h"

#include "base/sort.h"

bool api_check_nothing(struct api_decoder *d, const void *input) {
    (void)d;
    (void)input;
    return true;
}

static const struct api_op_info ops[] = {
#define OP(op_name, id, op_shape, execute, member, declare, op_check, ...)                         \
    {.name = #op_name,                                                                             \
     .row = API_ROW_##op_name,                                                                     \
     .op = id,                                                                                     \
     .shape = &op_shape,                                                                           \
     .forward_by = member,                                                                         \
     .check = op_check,                                                                            \
     .plane = __VA_ARGS__},
#include "schema/operations.inc"
};

enum {
    OP_COUNT = sizeof ops / sizeof ops[0],
};

/* The sections of the table, in order. */
enum service {
    SERVICE_TABLES,
    SERVICE_STREAMS,
    SERVICE_CONSOLE,
};

struct op_key {
    enum service service;
    struct tc_slice name;
};

static enum service service_of(const struct api_op_info *op) {
    if (op->op == API_OP_CONSOLE)
        return SERVICE_CONSOLE;
    return op->streams ? SERVICE_STREAMS : SERVICE_TABLES;
}

static int op_order(const void *key, const void *row) {
    const struct op_key *k = key;
    const struct api_op_info *op = row;
    const int order = (int)k->service - (int)service_of(op);
    return order != 0 ? order : tc_slice_cmp(k->name, tc_slice_str(op->name));
}

const struct api_op_info *api_op_find(struct tc_slice target) {
    const struct tc_slice prefix = tc_slice_cut(&target, '.');
    struct op_key key = {.name = target};
    if (tc_slice_eq(prefix, TC_SLICE_LIT("DynamoDB_20120810")))
        key.service = SERVICE_TABLES;
    else if (tc_slice_eq(prefix, TC_SLICE_LIT("DynamoDBStreams_20120810")))
        key.service = SERVICE_STREAMS;
    else if (tc_slice_eq(prefix, TC_SLICE_LIT("TercetConsole")))
        key.service = SERVICE_CONSOLE;
    else
        return NULL;
    return tc_search(&key, ops, OP_COUNT, sizeof *ops, op_order);
}

const struct api_op_info *api_op_all(size_t *ret_count) {
    size_t count = 0;
    while (count < OP_COUNT && service_of(&ops[count]) != SERVICE_CONSOLE)
        count++;
    *ret_count = count;
    return ops;
}
