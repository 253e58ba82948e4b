/* Parser for one line of a configuration file.
 *
 *   # a comment
 *   [storage]
 *   rpc-listen = 127.0.0.1:7000    # a value may be quoted
 *
 * Lines end with LF, CRLF or CR. All functions work in place on NUL-terminated text.
 */
#ifndef TC_DAEMON_CONFIG_CONFIG_LINE_H
#define TC_DAEMON_CONFIG_CONFIG_LINE_H

#include <stddef.h>

enum daemon_config_kind {
    DAEMON_CONFIG_BLANK, /* an empty line or a comment */
    DAEMON_CONFIG_SECTION,
    DAEMON_CONFIG_OPTION,
    DAEMON_CONFIG_BAD_SECTION,
    DAEMON_CONFIG_BAD_OPTION, /* there is no equals sign */
};

struct daemon_config_line {
    enum daemon_config_kind kind;
    const char *name;  /* section or option name; never NULL */
    const char *value; /* option value without quotes; never NULL */
};

/* The length of the byte-order mark at the start of text, or 0. */
size_t daemon_config_bom_bytes(const char *text);
/* The length of the first line of text, including its line ending. */
size_t daemon_config_line_bytes(const char *text);
/* Parse the first line of `text`, modifying that line in place. The result points into `text`. */
struct daemon_config_line daemon_config_line_parse(char *text);

#endif
