/* Reads the --config file. All daemons of a machine can share one file: lines below "[storage]"
 * apply only to tercet-storage. */
#include "daemon/config/config_line.h"
#include "daemon/config/extra_nodes.h"
#include "daemon/config/options_private.h"
#include "daemon/kinds.h"

#include "option_names.h"

#include <stdio.h>

enum {
    FILE_BYTES_MAX = 1 << 20,
};

static const struct {
    const char *owner; /* a daemon, "tercet" for the command, or "" for every daemon */
    const char *name;
} all_options[] = {TERCET_OPTION_NAMES};

struct position {
    const char *path;
    unsigned line_number;
    const char *section;             /* its kind of daemon; NULL above the first section */
    const char *node;                /* as given outside the file */
    bool in_extra_node, in_own_node; /* whose section this is */
};

/* Return true if the daemon has this option. A NULL daemon matches any program. */
static bool has_option(const char *daemon, const char *name) {
    for (size_t i = 0; i < sizeof all_options / sizeof all_options[0]; i++) {
        const char *owner = all_options[i].owner;
        if (daemon__same_name(all_options[i].name, name, strlen(name)) &&
            (daemon == NULL || owner[0] == '\0' || strcmp(owner, daemon) == 0))
            return true;
    }
    return false;
}

static void warn_misplaced(struct daemon_options *o, const struct position *at, const char *name) {
    tc_buf_printf(
        &o->warnings,
        "%s:%u: '%s' has no effect in [%s], because tercet-%s has no such option; move it",
        at->path, at->line_number, name, at->section, at->section);
    for (size_t i = 0; i < sizeof all_options / sizeof all_options[0]; i++)
        if (daemon__same_name(all_options[i].name, name, strlen(name)) &&
            daemon_kind_find(all_options[i].owner) != NULL)
            tc_buf_printf(&o->warnings, " below [%s] or", all_options[i].owner);
    tc_buf_append_str(&o->warnings, " above the first section\n");
}

static tc_err begin_section(struct daemon_options *o, struct daemon_config_line line,
                            struct position *at) {
    if (line.kind != DAEMON_CONFIG_SECTION ||
        daemon_kind_find(daemon_section_kind(line.name)) == NULL) {
        tc_buf_printf(&o->problem,
                      "%s:%u: '%s' is not a valid section; use a daemon's name, such as [storage] "
                      "or [router]",
                      at->path, at->line_number, line.name);
        return TC_EINVAL;
    }
    at->section = daemon_section_kind(line.name);
    at->in_extra_node = daemon_is_extra_node(line.name);
    at->in_own_node = strcmp(line.name, at->node) == 0;
    return TC_OK;
}

/* The tercet command reads all sections, except for the restricted certificates. */
static bool section_applies(const struct daemon_options *o, const char *section, const char *name) {
    if (section == NULL || o->daemon != NULL)
        return section == NULL || strcmp(section, o->daemon) == 0;
    const struct daemon_kind *kind = daemon_kind_find(section);
    return strncmp(name, "tls", 3) != 0 || kind == NULL || kind->certificate_role == NULL;
}

static tc_err apply_option(struct daemon_options *o, struct daemon_config_line line,
                           const struct position *at) {
    struct daemon__found f = daemon__option_find(o, line.name, strlen(line.name));
    if (line.kind != DAEMON_CONFIG_OPTION || (f.row == NULL && !has_option(NULL, line.name))) {
        tc_buf_printf(&o->problem,
                      "%s:%u: '%s' is not a known option; each line must be `key = value` with a "
                      "key that --help lists",
                      at->path, at->line_number, line.name);
        return TC_EINVAL;
    }
    bool in_our_section =
        at->in_extra_node ? at->in_own_node : section_applies(o, at->section, line.name);
    if (f.row != NULL && in_our_section) {
        char where[512];
        snprintf(where, sizeof where, "%s:%u", at->path, at->line_number);
        return daemon__option_take(o, f, line.value, where);
    }
    /* Both daemons warn, because the operator may restart or check only one of them. */
    if (at->section && (f.row != NULL || in_our_section) && !has_option(at->section, line.name))
        warn_misplaced(o, at, line.name);
    return TC_OK;
}

static tc_err apply_lines(struct daemon_options *o, const char *path, char *text) {
    struct position at = {.path = path, .node = daemon_options_string(o, "node")};
    bool has_own_data = false;
    while (*text) {
        char *next = text + daemon_config_line_bytes(text);
        struct daemon_config_line line = daemon_config_line_parse(text);
        at.line_number++;
        if (line.kind == DAEMON_CONFIG_SECTION || line.kind == DAEMON_CONFIG_BAD_SECTION)
            TC_TRY(begin_section(o, line, &at));
        else if (line.kind != DAEMON_CONFIG_BLANK)
            TC_TRY(apply_option(o, line, &at));
        has_own_data |= at.in_own_node && strcmp(line.name, "data") == 0;
        text = next;
    }
    /* The node would otherwise open the directory of the machine's first storage node. */
    if (daemon_is_extra_node(at.node) && !has_own_data) {
        tc_buf_printf(
            &o->problem,
            "%s has no section [%s] that sets `data`; if the node was drained, disable its service",
            path, at.node);
        return TC_EINVAL;
    }
    return TC_OK;
}

/* Read the file and append a NUL byte. After an error there is nothing to free. */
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

tc_err daemon__apply_file(struct daemon_options *o, const char *path) {
    struct tc_buf file = {0};
    TC_TRY(read_text(o, path, &file));
    char *text = (char *)file.data;
    tc_err err = TC_EINVAL;
    if (strlen(text) == file.len - 1) /* UTF-16 is full of zero bytes */
        err = apply_lines(o, path, text + daemon_config_bom_bytes(text));
    else
        tc_buf_printf(&o->problem, "--config: '%s' is not UTF-8 text; save it as UTF-8", path);
    tc_buf_deinit(&file);
    return err;
}
