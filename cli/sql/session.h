/* The state of one run of `tercet sql`, and its requests to the API.
 *
 * Throughout cli/sql, a function that takes a session and returns an error has already printed it.
 * The exception is TC_EEND, which means that the user has stopped the output. */
#ifndef TC_CLI_SQL_SESSION_H
#define TC_CLI_SQL_SESSION_H

#include "http/apiclient/client.h"
#include "render.h"

struct sql_transaction {
    bool is_open;
    bool has_writes;
    bool is_incomplete; /* a statement could not be added, so COMMIT must fail */
    size_t count;
    struct tc_buf statements; /* the elements of TransactStatements */
};

struct sql_session {
    struct client *client;
    enum sql_format format;
    bool is_consistent, shows_capacity, is_interactive;
    bool has_connected, has_quit;
    const char *source; /* the input's name in error messages, or NULL */
    uint64_t line;      /* of the current statement */
    struct sql_transaction transaction;
};

enum sql_effect {
    SQL_READ,
    SQL_OPTIONAL_READ, /* a failure is not printed */
    SQL_WRITE,         /* never sent again once it may have been applied */
    SQL_IDEMPOTENT_WRITE,
};

/* Send a request and wait for the response or Ctrl-C. On entry `message` holds the request, and on
 * success it holds the response, which is a valid JSON object. */
TC_MUST_USE tc_err sql_request(struct sql_session *s, const char *operation, enum sql_effect effect,
                               struct tc_buf *message);
/* Print an error with the current position, escaping control characters. Returns TC_EINVAL. */
tc_err sql_fail(const struct sql_session *s, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
/* Flush standard output, and fail if anything could not be written. */
TC_MUST_USE tc_err sql_flush(const struct sql_session *s);

#endif
