/* Parses a tercet.conf into a list of lines, and merges changes into it without losing an
 * operator's edits.
 *
 * No function does I/O. Lines that the daemons would reject are kept and otherwise ignored.
 */
#ifndef TC_CLI_COMMON_CONFIG_TEXT_H
#define TC_CLI_COMMON_CONFIG_TEXT_H

#include "base/buf.h"
#include "daemon/config/config_line.h"

/* The prefix of the comment line in tercet.conf that lists the machine's systemd services.
 * config_text_merge replaces that line. */
#define CONFIG_SERVICES_COMMENT "#   systemctl enable --now"

struct config_entry {
    struct tc_slice text; /* as written, with its line ending */
    const char *section;  /* "" before the first section header */
    struct daemon_config_line line;
};

struct config_text {
    struct config_entry *entries;
    size_t count;
    char *storage;
};

/* Parse a configuration file. The result keeps its own copy of `text`. */
void config_text_parse(const char *text, struct config_text *ret_config);
void config_text_deinit(struct config_text *c);
/* Return the value of option `name` in `section`, or NULL if it is not set there. Other sections
 * are not searched. If the option is repeated, the last value counts. */
const char *config_text_value(const struct config_text *c, const char *section, const char *name);
/* Iterate over the daemons that run on the machine. Each is a section that sets `node`. Start with
 * *position = 0. Returns NULL after the last daemon. */
const char *config_text_next_daemon(const struct config_text *c, size_t *position);

/* Perform a three-way merge: apply the changes between `base` and `next` to `current`, option by
 * option, and append the result to `ret_merged`.
 *
 * If both `current` and `next` have changed an option, `current` wins, and a line that describes
 * the conflict is appended to `ret_conflicts`.
 *
 * Pass NULL for `base` if it is unknown. The merge then takes three things from `next`: sections
 * that `current` lacks, address lists, and the credentials in a URL. It treats every other
 * difference as a conflict, and also reports each address list that it replaces. */
void config_text_merge(const char *base, const char *next, const char *current,
                       struct tc_buf *ret_merged, struct tc_buf *ret_conflicts);

#endif
