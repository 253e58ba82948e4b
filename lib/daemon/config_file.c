/* The file of --config. */
#include "daemon/options_private.h"

#include "option_names.h"

#include <stdio.h>

enum {
    FILE_BYTES_MAX = 1 << 20,
};

/* Bytes of white space that text begins with: blank, tab, or the no-break space of web pages. */
static size_t space_at(const char *text) {
    if (text[0] == ' ' || text[0] == '\t')
        return 1;
    return strncmp(text, "\xc2\xa0", 2) == 0 ? 2 : 0;
}

static char *trim(char *s) {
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

/* What stands in quotes is taken as it is; elsewhere white space and # begin a comment. */
static char *value_of(char *text) {
    char *value = trim(text), quote = value[0];
    char *end = quote == '"' || quote == '\'' ? strchr(value + 1, quote) : NULL;
    if (end) {
        char *rest = trim(end + 1);
        if (rest[0] == '\0' || rest[0] == '#') {
            *end = '\0';
            return value + 1;
        }
        return value;
    }
    for (char *at = value; (at = strchr(at, '#')) != NULL; at++)
        if (at == value || at[-1] == ' ' || at[-1] == '\t') {
            *at = '\0';
            return trim(value);
        }
    return value;
}

/* ---- sections: "[storage]" begins lines that only tercet-storage reads */

static const char *const daemon_names[] = {TERCET_DAEMON_NAMES NULL};
static const char *const option_names[] = {TERCET_OPTION_NAMES NULL};

static bool is_among(const char *const *names, const char *name) {
    for (; *names; names++)
        if (daemon__same_name(*names, name, strlen(name)))
            return true;
    return false;
}

/* One file may serve all daemons of a machine. */
struct section {
    const char *path;
    unsigned number; /* of the line */
    bool ours;
};

static tc_err begin_section(struct daemon_options *o, char *line, struct section *s) {
    char *end = strchr(line, ']'), *name = line + 1;
    if (end) {
        *end = '\0';
        name = trim(name);
    }
    if (end == NULL || *value_of(end + 1) != '\0' || !is_among(daemon_names, name)) {
        tc_buf_printf(&o->problem,
                      "%s:%u: '%s' is no section; there are [storage], [router] and so on", s->path,
                      s->number, name);
        return TC_EINVAL;
    }
    s->ours = o->daemon == NULL || strcmp(name, o->daemon) == 0;
    return TC_OK;
}

static tc_err apply_line(struct daemon_options *o, char *line, struct section *s) {
    line = trim(line);
    if (line[0] == '#' || line[0] == '\0')
        return TC_OK;
    if (line[0] == '[')
        return begin_section(o, line, s);
    char *eq = strchr(line, '=');
    if (eq)
        *eq = '\0';
    char *name = trim(line);
    struct daemon__found f = daemon__option_find(o, name, strlen(name));
    if (eq == NULL || (f.row == NULL && !is_among(option_names, name))) {
        tc_buf_printf(&o->problem, "%s:%u: '%s' is no option; lines are `key = value`", s->path,
                      s->number, name);
        return TC_EINVAL;
    }
    if (f.row == NULL || !s->ours) /* another daemon's */
        return TC_OK;
    char where[512];
    snprintf(where, sizeof where, "%s:%u", s->path, s->number);
    return daemon__option_take(o, f, value_of(eq + 1), where);
}

/* With a zero behind it; nothing to free after an error. */
static tc_err read_text(struct daemon_options *o, const char *path, struct tc_buf *ret_text) {
    FILE *f = fopen(path, "rb");
    if (f == NULL) {
        tc_buf_printf(&o->problem, "--config: cannot read the file '%s'", path);
        return TC_EINVAL;
    }
    size_t len = fread(tc_buf_reserve(ret_text, FILE_BYTES_MAX), 1, FILE_BYTES_MAX, f);
    bool whole = !ferror(f) && len < FILE_BYTES_MAX;
    fclose(f);
    if (!whole) {
        tc_buf_printf(&o->problem, "--config: '%s' is longer than 1 MiB or unreadable", path);
        tc_buf_deinit(ret_text);
        return TC_EINVAL;
    }
    ret_text->len += len;
    tc_buf_append_u8(ret_text, 0);
    return TC_OK;
}

/* Past a byte-order mark; NULL: not text that can be read. */
static char *first_line(struct daemon_options *o, const char *path, char *text, size_t len) {
    if (strlen(text) == len) /* no zero byte, as UTF-16 is full of */
        return strncmp(text, "\xef\xbb\xbf", 3) == 0 ? text + 3 : text;
    tc_buf_printf(&o->problem, "--config: '%s' is no UTF-8 text: save it as UTF-8", path);
    return NULL;
}

tc_err daemon__apply_file(struct daemon_options *o, const char *path) {
    struct tc_buf text = {0};
    TC_TRY(read_text(o, path, &text));
    char *line = first_line(o, path, (char *)text.data, text.len - 1);
    tc_err err = line ? TC_OK : TC_EINVAL;
    struct section s = {.path = path, .number = 1, .ours = true};
    for (; err == TC_OK && line; s.number++) {
        char *end = line + strcspn(line, "\r\n");
        char *next = strncmp(end, "\r\n", 2) == 0 ? end + 2 : *end ? end + 1 : NULL;
        *end = '\0';
        err = apply_line(o, line, &s);
        line = next;
    }
    tc_buf_deinit(&text);
    return err;
}
