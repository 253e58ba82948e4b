/* config_text: a tercet.conf as a list of lines, and a merge that keeps an operator's edits.
 *
 * No function does I/O. Lines that the daemons would reject are kept and otherwise ignored.
 */
#ifndef TC_CLI_COMMON_CONFIG_TEXT_H
#define TC_CLI_COMMON_CONFIG_TEXT_H

#include "base/buf.h"
#include "daemon/config/config_line.h"

/* The start of the comment that names a machine's services. A merge replaces that line. */
#define CONFIG_SERVICES_COMMENT "#   systemctl enable --now"

struct config_entry {
    struct tc_slice text; /* as written, with its line ending */
    const char *section;  /* "" above the first one */
    struct daemon_config_line line;
};

struct config_text {
    struct config_entry *entries;
    size_t count;
    char *storage;
};

/* Copies text. */
void config_text_parse(const char *text, struct config_text *ret_config);
void config_text_deinit(struct config_text *c);
/* The last value of the option in exactly that section, or NULL. */
const char *config_text_value(const struct config_text *c, const char *section, const char *name);
/* Iterate over the daemons that run on the machine, which are the sections that set `node`.
 * Start with *position = 0. NULL: there are no more. */
const char *config_text_next_daemon(const struct config_text *c, size_t *position);

/* Apply the changes from base to next onto current, option by option, and append the result.
 *
 * If both current and next have changed an option, current wins and a line about it is appended to
 * ret_conflicts. base NULL means that it is unknown: then missing sections, address lists and
 * the credentials of a URL are taken from next, and every other difference is a conflict. A list
 * that is replaced is reported too. */
void config_text_merge(const char *base, const char *next, const char *current,
                       struct tc_buf *ret_merged, struct tc_buf *ret_conflicts);

#endif
