#include "run.h"

#include "catalog.h"
#include "core/json/json_view.h"
#include "env/posix/posix.h"
#include "explain.h"
#include "result.h"
#include "transaction.h"

#include <stdio.h>

enum {
    FLUSH_INTERVAL_NS = 2000000000, /* a long scan shows its first matches before it ends */
};

/* ---- statements */

/* Request the page after `token`, and replace the token, which is JSON, with the next one. */
static tc_err request_page(struct sql_result *r, struct tc_slice statement, struct tc_buf *token,
                           struct tc_buf *message) {
    struct sql_session *s = r->session;
    tc_buf_clear(message);
    tc_buf_append_str(message, "{\"ReturnConsumedCapacity\":\"TOTAL\",\"Statement\":");
    json_put_string(message, statement);
    if (s->is_consistent && !r->is_write)
        tc_buf_append_str(message, ",\"ConsistentRead\":true");
    if (token->len > 0)
        tc_buf_printf(message, ",\"NextToken\":%.*s", TC_SLICE_ARGS(tc_buf_slice(token)));
    tc_buf_append_str(message, "}");
    TC_TRY(sql_request(s, "ExecuteStatement", r->is_write ? SQL_WRITE : SQL_READ, message));
    const struct tc_slice next = json_view_get(tc_buf_slice(message), "NextToken");
    tc_buf_clear(token);
    if (json_view_type(next) == JSON_STRING && !r->is_write)
        tc_buf_append_slice(token, next);
    return TC_OK;
}

static tc_err add_page(struct sql_result *r, struct tc_slice statement, struct tc_slice response) {
    struct sql_session *s = r->session;
    const struct tc_slice items = json_view_get(response, "Items");
    if (json_view_type(items) != JSON_ARRAY)
        return sql_fail(s, "the response has no Items; check that %s is a router",
                        client_endpoint(s->client));
    sql_result_charge(r, response);
    tc_err err = TC_OK;
    struct tc_arena arena = {0};
    struct json_cursor c = json_view_open(items, &arena);
    while (err == TC_OK && json_view_next(&c)) {
        if (r->count == 0 && s->format == SQL_FORMAT_TABLE)
            sql_leading_columns(s, statement, &r->leading);
        err = sql_result_add(r, c.value);
    }
    tc_arena_deinit(&arena);
    return err;
}

static tc_err execute(struct sql_session *s, struct tc_slice statement) {
    struct tc_buf token = {0}, message = {0};
    struct tc_slice rest = statement;
    struct sql_result result = sql_result_begin(s);
    result.is_write = !sql_take_word(&rest, "SELECT");
    uint64_t flushed_ns = posix_mono_ns();
    tc_err err;
    do {
        err = request_page(&result, statement, &token, &message);
        if (err == TC_OK)
            err = add_page(&result, statement, tc_buf_slice(&message));
        if (err == TC_OK && s->is_interactive && posix_mono_ns() - flushed_ns > FLUSH_INTERVAL_NS) {
            err = sql_result_flush(&result);
            flushed_ns = posix_mono_ns();
        }
    } while (err == TC_OK && token.len > 0);
    tc_buf_deinit(&token);
    tc_buf_deinit(&message);
    return sql_result_end(&result, err);
}

static bool is_transaction_word(struct tc_slice text, const char *word) {
    if (!sql_take_word(&text, word))
        return false;
    (void)sql_take_word(&text, "TRANSACTION");
    return text.len == 0;
}

static tc_err run_statement(struct sql_session *s, struct tc_slice text) {
    if (is_transaction_word(text, "BEGIN") || is_transaction_word(text, "START"))
        return sql_transaction_begin(s);
    if (is_transaction_word(text, "COMMIT"))
        return sql_transaction_commit(s);
    if (is_transaction_word(text, "ROLLBACK"))
        return sql_transaction_rollback(s);
    if (sql_take_word(&text, "EXPLAIN"))
        return sql_explain(s, text);
    return s->transaction.is_open ? sql_transaction_add(s, text) : execute(s, text);
}

/* ---- commands */

static const char help[] =
    "Statements end with a semicolon. Strings take 'single' and names \"double\" quotes.\n"
    "  SELECT * FROM \"Table\" WHERE id = 'a';\n"
    "  INSERT INTO \"Table\" VALUE {'id': 'a', 'n': 1};\n"
    "  UPDATE \"Table\" SET n = n + 1 WHERE id = 'a' RETURNING ALL NEW *;\n"
    "  DELETE FROM \"Table\" WHERE id = 'a';\n"
    "\n"
    "  EXPLAIN STATEMENT;   Show whether a statement is a get, a query or a scan.\n"
    "  BEGIN; ... COMMIT;   Run statements atomically. ROLLBACK discards them.\n"
    "  \\tables              List the tables.\n"
    "  \\describe TABLE      Show the keys of a table and its indexes.\n"
    "  \\format FORMAT       Print items as " SQL_FORMAT_NAMES ".\n"
    "  \\consistent on|off   Choose strongly or eventually consistent reads.\n"
    "  \\quit                Leave the shell, as Ctrl-D does.\n"
    "\n"
    "Ctrl-C discards the input or stops a statement. Ctrl-R searches the history.\n";

static bool is_word(struct tc_slice text, const char *word) {
    return sql_take_word(&text, word) && text.len == 0;
}

static tc_err run_command(struct sql_session *s, struct tc_slice text) {
    if (is_word(text, "tables") || is_word(text, "d") || is_word(text, "dt"))
        return sql_list_tables(s);
    if (sql_take_word(&text, "describe") || sql_take_word(&text, "d"))
        return sql_describe(s, text);
    if (sql_take_word(&text, "format"))
        return sql_format_parse(text, &s->format) ? TC_OK
                                                  : sql_fail(s, "\\format takes " SQL_FORMAT_NAMES);
    if (sql_take_word(&text, "consistent")) {
        if (!is_word(text, "on") && !is_word(text, "off"))
            return sql_fail(s, "\\consistent takes on or off");
        s->is_consistent = is_word(text, "on");
    } else if (is_word(text, "quit") || is_word(text, "q") || is_word(text, "exit")) {
        s->has_quit = true;
    } else if (is_word(text, "help") || is_word(text, "h") || is_word(text, "?")) {
        fputs(help, stdout);
    } else {
        return sql_fail(s, "unknown command \\%.*s; \\help lists the commands",
                        TC_SLICE_ARGS(text));
    }
    return TC_OK;
}

tc_err sql_run(struct sql_session *s, const struct sql_piece *piece) {
    s->line = piece->line;
    if (piece->error) {
        s->transaction.is_incomplete = true;
        return sql_fail(s, "%s", piece->error);
    }
    if (piece->text.data[0] == '\\')
        TC_TRY(run_command(s, tc_slice_from(piece->text, 1)));
    else
        TC_TRY(run_statement(s, piece->text));
    return sql_flush(s);
}
