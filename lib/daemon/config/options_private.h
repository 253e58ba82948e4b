/* Declarations shared by the files that find, parse and print options. */
#ifndef TC_DAEMON_OPTIONS_PRIVATE_H
#define TC_DAEMON_OPTIONS_PRIVATE_H

#include "daemon/options.h"

/* An option and the struct that contains its field. `row` is NULL if the option was not found. */
struct daemon__found {
    const struct daemon_option *row;
    void *values;
};

/* Compare a field name with an option name; rpc_listen matches rpc-listen. */
bool daemon__same_name(const char *field, const char *name, size_t len);
struct daemon__found daemon__option_find(const struct daemon_options *o, const char *name,
                                         size_t len);
/* Return the option that an alias row stands for, or the row itself if it is not an alias. */
const struct daemon_option *daemon__option_resolve(const struct daemon_option_table *table,
                                                   const struct daemon_option *row);
/* Validate and store a value. On failure the field is unchanged, and `why` describes the accepted
 * values ("must be ..."). */
TC_MUST_USE tc_err daemon__option_set(struct daemon_options *o, struct daemon__found f,
                                      const char *text, char *why, size_t why_bytes);
/* Like daemon__option_set, but report a failure in o->problem. `where` says where the value came
 * from, such as "command line" or "FILE:LINE". */
TC_MUST_USE tc_err daemon__option_take(struct daemon_options *o, struct daemon__found f,
                                       const char *text, const char *where);
/* Apply the options in a configuration file. */
TC_MUST_USE tc_err daemon__apply_file(struct daemon_options *o, const char *path);
/* Set the field to zero, false, "" or an empty list. */
void daemon__option_clear(struct daemon__found f);
const char **daemon__field_string(struct daemon__found f);
/* Append the option's flag, such as "--rpc-listen". */
void daemon__option_flag(const struct daemon_option *row, struct tc_buf *ret_text);

#endif
