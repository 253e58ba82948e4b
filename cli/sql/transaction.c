#include "transaction.h"

#include "core/json/json_view.h"
#include "result.h"
#include "split.h"

#include <inttypes.h>
#include <sys/random.h>

enum {
    STATEMENTS_MAX = 100,
};

tc_err sql_transaction_begin(struct sql_session *s) {
    if (s->transaction.is_open)
        return sql_fail(s, "a transaction is already open; end it with COMMIT or ROLLBACK");
    s->transaction = (struct sql_transaction){.is_open = true};
    return TC_OK;
}

tc_err sql_transaction_add(struct sql_session *s, struct tc_slice statement) {
    struct sql_transaction *t = &s->transaction;
    if (t->count == STATEMENTS_MAX) {
        t->is_incomplete = true;
        return sql_fail(s, "a transaction can have at most %d statements", STATEMENTS_MAX);
    }
    tc_buf_printf(&t->statements, "%s{\"Statement\":", t->count++ ? "," : "");
    json_put_string(&t->statements, statement);
    tc_buf_append_str(&t->statements, "}");
    t->has_writes |= !sql_take_word(&statement, "SELECT");
    return TC_OK;
}

tc_err sql_transaction_rollback(struct sql_session *s) {
    if (!s->transaction.is_open)
        return sql_fail(s, "no transaction is open; start one with BEGIN");
    tc_buf_deinit(&s->transaction.statements);
    s->transaction = (struct sql_transaction){0};
    return TC_OK;
}

static tc_err send_statements(struct sql_session *s, struct tc_buf *message) {
    const struct sql_transaction *t = &s->transaction;
    uint64_t token[2];
    if (t->is_incomplete)
        return sql_fail(s, "the transaction was discarded, because a statement could not be added");
    if (getrandom(token, sizeof token, 0) != sizeof token)
        return sql_fail(s, "cannot get random bytes for the transaction's token");
    tc_buf_printf(message,
                  "{\"ClientRequestToken\":\"%016" PRIx64 "%016" PRIx64 "\","
                  "\"ReturnConsumedCapacity\":\"TOTAL\",\"TransactStatements\":[%.*s]}",
                  token[0], token[1], TC_SLICE_ARGS(tc_buf_slice(&t->statements)));
    return sql_request(s, "ExecuteTransaction", t->has_writes ? SQL_IDEMPOTENT_WRITE : SQL_READ,
                       message);
}

static tc_err print_responses(struct sql_session *s, struct tc_slice response) {
    struct tc_arena arena = {0};
    struct sql_result result = sql_result_begin(s);
    result.is_write = s->transaction.has_writes;
    sql_result_charge(&result, response);
    tc_err err = TC_OK;
    struct json_cursor c = json_view_open(json_view_get(response, "Responses"), &arena);
    while (err == TC_OK && json_view_next(&c)) {
        const struct tc_slice item = json_view_get(c.value, "Item");
        if (item.len > 0)
            err = sql_result_add(&result, item);
    }
    tc_arena_deinit(&arena);
    return sql_result_end(&result, err);
}

tc_err sql_transaction_commit(struct sql_session *s) {
    const struct sql_transaction *t = &s->transaction;
    if (!t->is_open || (t->count == 0 && !t->is_incomplete))
        return sql_transaction_rollback(s);
    struct tc_buf message = {0};
    tc_err err = send_statements(s, &message);
    if (err == TC_OK)
        err = print_responses(s, tc_buf_slice(&message));
    tc_buf_deinit(&message);
    TC_TRY(sql_transaction_rollback(s));
    return err;
}
