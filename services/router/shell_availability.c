#include "shell_availability.h"

#include "router/exec/exec_traffic.h"
#include "schema/arn.h"

static struct tc_slice table_of_action(const struct api_transact_action *a) {
    const struct api_write_item *write = a->put      ? a->put
                                         : a->update ? a->update
                                         : a->del    ? a->del
                                                     : a->check;
    return write ? write->table_name : a->get->table_name;
}

/* Return the table of the request's part number `at`, or an empty slice after the last part. */
static struct tc_slice table_at(const struct api_request *req, size_t at) {
    enum api_op op = req->op->op;
    if (at < req->statement_tables.count)
        return req->statement_tables.items[at];
    if (op == API_OP_BATCH_GET_ITEM) {
        const struct api_list *l = &((const struct api_batch_get *)req->input)->tables;
        return at < l->count ? ((const struct api_batch_get_table *)l->items)[at].table_name
                             : TC_SLICE_EMPTY;
    }
    if (op == API_OP_BATCH_WRITE_ITEM) {
        const struct api_list *l = &((const struct api_batch_write *)req->input)->tables;
        return at < l->count ? ((const struct api_batch_write_table *)l->items)[at].table_name
                             : TC_SLICE_EMPTY;
    }
    if (op == API_OP_TRANSACT) {
        const struct api_list *l = &((const struct api_transact *)req->input)->actions;
        return at < l->count ? table_of_action((const struct api_transact_action *)l->items + at)
                             : TC_SLICE_EMPTY;
    }
    if (at > 0)
        return TC_SLICE_EMPTY;
    if (op == API_OP_GET_ITEM)
        return ((const struct api_get_item *)req->input)->table_name;
    if (op == API_OP_QUERY || op == API_OP_SCAN || op == API_OP_SEARCH)
        return ((const struct api_read_page *)req->input)->table_name;
    if (op == API_OP_PUT_ITEM || op == API_OP_UPDATE_ITEM || op == API_OP_DELETE_ITEM)
        return ((const struct api_write_item *)req->input)->table_name;
    return TC_SLICE_EMPTY;
}

static bool is_repeated(const struct api_request *req, size_t at, struct tc_slice table) {
    while (at-- > 0)
        if (tc_slice_eq(table_at(req, at), table))
            return true;
    return false;
}

void availability_observe(const struct exec *exec, struct availability_reporter *reporter,
                          const struct api_request *req, enum api_error error, uint64_t took_ns) {
    /* These requests may name any table, and say nothing about the ones that exist. */
    if (req->input == NULL || error == API_RESOURCE_NOT_FOUND || error == API_VALIDATION ||
        error == API_ACCESS_DENIED || error == API_INVALID_SIGNATURE || req->is_explain ||
        req->op->op == API_OP_CONSOLE)
        return;
    bool failed = error != API_OK && api_error_status(error) >= 500;
    const uint64_t now_s = exec_wall_ms(exec) / 1000;
    struct traffic_event event = {.counts = {[TRAFFIC_REQUESTS] = 1, [TRAFFIC_FAILED] = failed},
                                  .took_us = took_ns / 1000};
    struct tc_slice table;
    for (size_t at = 0; (table = table_at(req, at)).len > 0; at++) {
        if (is_repeated(req, at, table) || !api_is_name(table))
            continue;
        char name[DAEMON_LABEL_BYTES_MAX] = "";
        memcpy(name, table.data, table.len);
        daemon_metric_add_in(exec->metrics->table_requests_total, name, NULL, 1);
        /* Add zero too: rate() misses the first increment of a series that does not exist yet. */
        daemon_metric_add_in(exec->metrics->table_failed_total, name, NULL, failed);
        availability_reporter_count(reporter, table, now_s, failed);
        event.table = table;
        exec_traffic_record(exec->traffic, &event);
        event.is_repeat = true;
    }
}
