/* Daemon options, declared in one X-macro table per group.
 *
 * Each row is X(type, name, default, min, max, unit, help). `name` is the C field. For the field
 * rpc_listen, the flag is --rpc-listen, the environment variable is TERCET_RPC_LISTEN, and the line
 * in the configuration file is "rpc-listen = 127.0.0.1:7000". In the file, a value may be quoted,
 * and '#' starts a comment. Flags override the environment, which overrides the file, which
 * overrides the defaults. `help` also appears in the configuration reference, so it must make sense
 * on its own.
 *
 * All daemons of a machine can share one file. Each daemon ignores the options of the others, and
 * lines below "[storage]" apply only to tercet-storage.
 *
 *   type      field                    default     min, max
 *   U64       uint64_t                 "10"        inclusive range; K, M, G suffixes are 1024-based
 *   BOOL      bool                     "false"     unused; a flag alone means true, --no-x false
 *   STRING    const char * (not NULL)  "text"      length in bytes
 *   DURATION  uint64_t milliseconds    "1s"        inclusive range in ms; units ms, s, m, h
 *   ADDRS     struct daemon_addrs      "h:p,h:p"   number of addresses
 *
 * An ADDRS option with the unit "[dns+]host:port,..." also accepts the "dns+" entries described in
 * daemon/discovery.h. The flag of a DURATION keeps the field's _ms suffix, and a plain number means
 * milliseconds: --interval-ms 1000.
 *
 * To rename a released option, add X(ALIAS, old_name, "new_name", 0, 0, "", "") to the same table.
 * The old name then keeps working as a flag, an environment variable and a key, and --help and
 * --list-options show it as deprecated.
 *
 *   #define CANARY_OPTIONS(X) X(DURATION, interval_ms, "1s", 10, 3600000, "ms", "probe interval")
 *   DAEMON_OPTIONS(canary_options, "Canary", CANARY_OPTIONS)
 *
 * This defines struct canary_options and canary_options_table().
 *
 * Memory: struct daemon_options owns all strings and addresses until daemon_options_deinit.
 */
#ifndef TC_DAEMON_OPTIONS_H
#define TC_DAEMON_OPTIONS_H

#include "base/buf.h"
#include "base/err.h"

enum {
    DAEMON_ADDRS_MAX = 64,
    DAEMON_OPTION_TABLES_MAX = 8,
};

struct daemon_addrs {
    size_t count;
    const char *items[DAEMON_ADDRS_MAX]; /* each a validated HOST:PORT */
};

enum daemon_option_type {
    DAEMON_OPTION_U64,
    DAEMON_OPTION_BOOL,
    DAEMON_OPTION_STRING,
    DAEMON_OPTION_DURATION,
    DAEMON_OPTION_ADDRS,
    DAEMON_OPTION_ALIAS, /* has no field; its value names the option that it stands for */
};

struct daemon_option {
    enum daemon_option_type type;
    const char *name;  /* name of the field */
    const char *value; /* default value */
    uint64_t min;
    uint64_t max;
    const char *unit;
    const char *help;
    size_t offset; /* offset of the field in the table's struct */
};

struct daemon_option_table {
    const char *title;
    const struct daemon_option *rows;
    size_t count;
};

#define DAEMON_OPTION_FIELD_U64(name)      uint64_t name;
#define DAEMON_OPTION_FIELD_BOOL(name)     bool name;
#define DAEMON_OPTION_FIELD_STRING(name)   const char *name;
#define DAEMON_OPTION_FIELD_DURATION(name) uint64_t name;
#define DAEMON_OPTION_FIELD_ADDRS(name)    struct daemon_addrs name;
#define DAEMON_OPTION_FIELD_ALIAS(name)
#define DAEMON_OPTION_FIELD(type, name, value, min, max, unit, help)                               \
    DAEMON_OPTION_FIELD_##type(name)

#define DAEMON_OPTION_OFFSET_U64(name)      offsetof(daemon_option_self, name)
#define DAEMON_OPTION_OFFSET_BOOL(name)     offsetof(daemon_option_self, name)
#define DAEMON_OPTION_OFFSET_STRING(name)   offsetof(daemon_option_self, name)
#define DAEMON_OPTION_OFFSET_DURATION(name) offsetof(daemon_option_self, name)
#define DAEMON_OPTION_OFFSET_ADDRS(name)    offsetof(daemon_option_self, name)
#define DAEMON_OPTION_OFFSET_ALIAS(name)    0
#define DAEMON_OPTION_ROW(type, name, value, min, max, unit, help)                                 \
    {DAEMON_OPTION_##type, #name, value, min, max, unit, help, DAEMON_OPTION_OFFSET_##type(name)},

#define DAEMON_OPTIONS(type, title_text, TABLE)                                                    \
    struct type {                                                                                  \
        TABLE(DAEMON_OPTION_FIELD)                                                                 \
    };                                                                                             \
    static inline struct daemon_option_table type##_table(void) {                                  \
        typedef struct type daemon_option_self;                                                    \
        static const struct daemon_option rows[] = {TABLE(DAEMON_OPTION_ROW)};                     \
        return (struct daemon_option_table){title_text, rows, sizeof rows / sizeof rows[0]};       \
    }

/* Parser state: the option tables and the structs that receive their values. Zero it, add tables,
 * parse, and call daemon_options_deinit. */
struct daemon_options {
    const char *daemon; /* section of the file that applies, such as "storage"; NULL for all */
    struct {
        struct daemon_option_table table;
        void *values;
    } groups[DAEMON_OPTION_TABLES_MAX];
    size_t group_count;
    char **owned; /* every string that was stored in a field */
    size_t owned_count;
    struct tc_buf problem;  /* one-line error message after a failed parse */
    struct tc_buf warnings; /* one line per option in a section where it has no effect */
};

/* Add a table. `values` points to the struct that the table describes. */
void daemon_options_add(struct daemon_options *o, struct daemon_option_table table, void *values);
/* Apply the defaults, then the --config file, then `env`, then argv[1..]. `env` has the format of
 * environ and may be NULL. Both `--flag value` and `--flag=value` are accepted. Flags in `verbs`
 * (NULL-terminated, such as "--help") are skipped.
 * Errors: TC_EINVAL; o->problem names the option, the bad value and the accepted values. */
TC_MUST_USE tc_err daemon_options_parse(struct daemon_options *o, int argc, char **argv, char **env,
                                        const char *const *verbs);
/* Return the value of a STRING option, or "" if there is no such option. */
const char *daemon_options_string(const struct daemon_options *o, const char *name);
/* Append the option list for --help, or the tab-separated table for --list-options. */
void daemon_options_help(const struct daemon_options *o, struct tc_buf *ret_text);
void daemon_options_list(const struct daemon_options *o, struct tc_buf *ret_text);
void daemon_options_deinit(struct daemon_options *o);

#endif
