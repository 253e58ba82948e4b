/* A daemon's log: one line per event on stderr, as logfmt or JSON.
 *
 *   DAEMON_INFO(log, "replica created: gid=%" PRIu64 " node=%s", group_id, node);
 *   ts=2026-01-02T03:04:05.678Z mono=12.345678 level=info msg="replica created" gid=7 node=a
 *
 * The text before ": " in the format is the message. It must be constant, with no % specifiers. The
 * message is followed by key=value pairs; write values that contain spaces as key=\"%s\". Words
 * outside any pair are logged as text="...". Never log item data, keys or secrets.
 *
 * A call site that logs more than DAEMON_LOG_BURST times in DAEMON_LOG_WINDOW_MS is suppressed for
 * the rest of the window, and its next line reports suppressed=N. Debug lines are never suppressed.
 *
 * Threads: all functions are thread-safe. Each line is one write(2), so lines never interleave.
 * Logging to a NULL log does nothing.
 */
#ifndef TC_DAEMON_LOG_H
#define TC_DAEMON_LOG_H

#include "base/err.h"

#include <stdint.h>

enum {
    DAEMON_LOG_BURST = 10,
    DAEMON_LOG_WINDOW_MS = 10000,
    DAEMON_LOG_LINE_BYTES_MAX = 2048,
    DAEMON_LOG_ERROR_BYTES_MAX = 512,
};

enum daemon_log_level {
    DAEMON_LOG_ERROR, /* needs operator action */
    DAEMON_LOG_WARN,  /* degraded, but recovers automatically */
    DAEMON_LOG_INFO,  /* state changes */
    DAEMON_LOG_DEBUG,
};

struct daemon_log;

/* Create a log that writes to fd (2 in daemons). The caller keeps ownership of fd. */
struct daemon_log *daemon_log_new(int fd, bool json, enum daemon_log_level level);
void daemon_log_free(struct daemon_log *log);
void daemon_log_set_level(struct daemon_log *log, enum daemon_log_level level);
enum daemon_log_level daemon_log_level(const struct daemon_log *log);
/* Parse "error", "warn", "info" or "debug", ignoring case. Returns TC_EINVAL for any other text. */
TC_MUST_USE tc_err daemon_log_parse_level(const char *text, enum daemon_log_level *ret_level);
const char *daemon_log_level_name(enum daemon_log_level level);
/* Return the number of errors logged so far, for tests and readiness checks. */
uint64_t daemon_log_error_count(const struct daemon_log *log);
/* Copy the most recent error as "message: key=value ...", or "" if there was none. */
void daemon_log_last_error(struct daemon_log *log, char ret_text[DAEMON_LOG_ERROR_BYTES_MAX]);

void daemon_log_write(struct daemon_log *log, enum daemon_log_level level, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));

/* Log a text that another module formatted. The words before the first key=value pair become the
 * message; if there are none, `what` is used. For rate limiting, texts that differ only in digits
 * count as one call site. */
void daemon_log_text(struct daemon_log *log, enum daemon_log_level level, const char *what,
                     const char *text);

/* Callback for rpc_config.log; `user` is a struct daemon_log. Logs at level info if `err` is TC_OK,
 * and at level warn otherwise. */
void daemon_log_rpc(void *user, tc_err err, const char *text);

#define DAEMON_ERROR(log, ...) daemon_log_write((log), DAEMON_LOG_ERROR, __VA_ARGS__)
#define DAEMON_WARN(log, ...)  daemon_log_write((log), DAEMON_LOG_WARN, __VA_ARGS__)
#define DAEMON_INFO(log, ...)  daemon_log_write((log), DAEMON_LOG_INFO, __VA_ARGS__)
#define DAEMON_DEBUG(log, ...) daemon_log_write((log), DAEMON_LOG_DEBUG, __VA_ARGS__)

#endif
