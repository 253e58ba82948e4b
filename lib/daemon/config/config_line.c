#include "daemon/config/config_line.h"

#include <string.h>

/* Return the length of the space, tab or no-break space at the start of text, or 0. No-break spaces
 * come from text copied from web pages. */
static size_t space_at(const char *text) {
    if (text[0] == ' ' || text[0] == '\t')
        return 1;
    return strncmp(text, "\xc2\xa0", 2) == 0 ? 2 : 0;
}

static char *trim_spaces(char *s) {
    size_t end = 0;
    for (size_t len = space_at(s); len > 0; len = space_at(s))
        s += len;
    for (size_t at = 0, space; s[at] != '\0'; at += space ? space : 1) {
        space = space_at(s + at);
        end = space ? end : at + 1;
    }
    s[end] = '\0';
    return s;
}

/* A quoted value is used verbatim. In an unquoted value, a '#' after white space starts a comment.
 */
static char *value_of(char *text) {
    char *value = trim_spaces(text), quote = value[0];
    char *end = quote == '"' || quote == '\'' ? strchr(value + 1, quote) : NULL;
    if (end) {
        char *rest = trim_spaces(end + 1);
        if (rest[0] == '\0' || rest[0] == '#') {
            *end = '\0';
            return value + 1;
        }
        return value;
    }
    for (char *at = value; (at = strchr(at, '#')) != NULL; at++)
        if (at == value || at[-1] == ' ' || at[-1] == '\t') {
            *at = '\0';
            return trim_spaces(value);
        }
    return value;
}

size_t daemon_config_bom_bytes(const char *text) {
    return strncmp(text, "\xef\xbb\xbf", 3) == 0 ? 3 : 0;
}

size_t daemon_config_line_bytes(const char *text) {
    size_t len = strcspn(text, "\r\n");
    return len + (strncmp(text + len, "\r\n", 2) == 0 ? 2 : text[len] != '\0');
}

static struct daemon_config_line parse_section(char *line) {
    char *end = strchr(line, ']');
    if (end == NULL)
        return (struct daemon_config_line){DAEMON_CONFIG_BAD_SECTION, line + 1, ""};
    *end = '\0';
    enum daemon_config_kind kind =
        *value_of(end + 1) == '\0' ? DAEMON_CONFIG_SECTION : DAEMON_CONFIG_BAD_SECTION;
    return (struct daemon_config_line){kind, trim_spaces(line + 1), ""};
}

struct daemon_config_line daemon_config_line_parse(char *text) {
    text[strcspn(text, "\r\n")] = '\0';
    char *line = trim_spaces(text), *equals = strchr(line, '=');
    if (line[0] == '#' || line[0] == '\0')
        return (struct daemon_config_line){DAEMON_CONFIG_BLANK, "", ""};
    if (line[0] == '[')
        return parse_section(line);
    if (equals == NULL)
        return (struct daemon_config_line){DAEMON_CONFIG_BAD_OPTION, line, ""};
    *equals = '\0';
    return (struct daemon_config_line){DAEMON_CONFIG_OPTION, trim_spaces(line),
                                       value_of(equals + 1)};
}
