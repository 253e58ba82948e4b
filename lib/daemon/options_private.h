/* What options.c (where values come from), value.c (what a value means) and help.c share. */
#ifndef TC_DAEMON_OPTIONS_PRIVATE_H
#define TC_DAEMON_OPTIONS_PRIVATE_H

#include "daemon/options.h"

/* A row and the struct that its field is in; row NULL: not found. */
struct daemon__found {
    const struct daemon_option *row;
    void *values;
};

/* rpc_listen and rpc-listen are the same. */
bool daemon__same_name(const char *field, const char *name, size_t len);
struct daemon__found daemon__option_find(const struct daemon_options *o, const char *name,
                                         size_t len);
/* Return the option that an alias row stands for, or the row itself if it is not an alias. */
const struct daemon_option *daemon__option_resolve(const struct daemon_option_table *table,
                                                   const struct daemon_option *row);
/* Check and store; why says what is accepted ("must be ..."). The field is untouched on failure. */
TC_MUST_USE tc_err daemon__option_set(struct daemon_options *o, struct daemon__found f,
                                      const char *text, char *why, size_t why_bytes);
/* daemon__option_set, with o->problem told; where: "command line", "FILE:LINE". */
TC_MUST_USE tc_err daemon__option_take(struct daemon_options *o, struct daemon__found f,
                                       const char *text, const char *where);
/* config_file.c */
TC_MUST_USE tc_err daemon__apply_file(struct daemon_options *o, const char *path);
/* Store zero, "", no addresses. */
void daemon__option_clear(struct daemon__found f);
const char **daemon__field_string(struct daemon__found f);
/* "--rpc-listen" */
void daemon__option_flag(const struct daemon_option *row, struct tc_buf *ret_text);

#endif
