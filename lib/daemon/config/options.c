#include "daemon/config/options_private.h"

#include "base/assert.h"
#include "daemon/config/defaults.h"

#include <stdio.h>
#include <stdlib.h>

void daemon_options_add(struct daemon_options *o, struct daemon_option_table table, void *values) {
    if (table.count == 0)
        return;
    TC_ASSERT(o->group_count < DAEMON_OPTION_TABLES_MAX && values != NULL);
    o->groups[o->group_count].table = table;
    o->groups[o->group_count++].values = values;
}

bool daemon__same_name(const char *field, const char *name, size_t len) {
    if (strlen(field) != len)
        return false;
    for (size_t i = 0; i < len; i++)
        if (field[i] != name[i] && !(field[i] == '_' && name[i] == '-'))
            return false;
    return true;
}

const struct daemon_option *daemon__option_resolve(const struct daemon_option_table *table,
                                                   const struct daemon_option *row) {
    if (row->type != DAEMON_OPTION_ALIAS)
        return row;
    const struct daemon_option *target = NULL;
    for (size_t i = 0; i < table->count && target == NULL; i++)
        if (strcmp(table->rows[i].name, row->value) == 0)
            target = &table->rows[i];
    TC_ASSERT(target != NULL && target->type != DAEMON_OPTION_ALIAS);
    return target;
}

struct daemon__found daemon__option_find(const struct daemon_options *o, const char *name,
                                         size_t len) {
    for (size_t g = 0; g < o->group_count; g++)
        for (size_t i = 0; i < o->groups[g].table.count; i++) {
            const struct daemon_option *row = &o->groups[g].table.rows[i];
            if (daemon__same_name(row->name, name, len))
                return (struct daemon__found){daemon__option_resolve(&o->groups[g].table, row),
                                              o->groups[g].values};
        }
    return (struct daemon__found){0};
}

tc_err daemon__option_take(struct daemon_options *o, struct daemon__found f, const char *text,
                           const char *where) {
    char why[256] = "";
    tc_err err = daemon__option_set(o, f, text, why, sizeof why);
    if (err != TC_OK) {
        struct tc_buf flag = {0};
        daemon__option_flag(f.row, &flag);
        tc_buf_printf(&o->problem, "%s: %.*s is '%s' but %s", where,
                      TC_SLICE_ARGS(tc_buf_slice(&flag)), text, why);
        tc_buf_deinit(&flag);
    }
    return err;
}

static tc_err apply_defaults(struct daemon_options *o) {
    for (size_t g = 0; g < o->group_count; g++)
        for (size_t i = 0; i < o->groups[g].table.count; i++) {
            struct daemon__found f = {&o->groups[g].table.rows[i], o->groups[g].values};
            if (f.row->type == DAEMON_OPTION_ALIAS)
                continue;
            /* An empty default means "not set", even for options that reject an empty value. */
            if (f.row->value[0] == '\0')
                daemon__option_clear(f);
            else
                TC_TRY(daemon__option_take(o, f, f.row->value, "default"));
            /* Every other value is a copy, so the address identifies the default. */
            if (f.row->type == DAEMON_OPTION_STRING)
                *daemon__field_string(f) = f.row->value;
        }
    return TC_OK;
}

/* Apply the variables that use an alias, or those that use a current name. */
static tc_err apply_env_names(struct daemon_options *o, char **env, bool aliases) {
    static const char prefix[] = "TERCET_";
    for (; env && *env; env++) {
        const char *eq = strchr(*env, '=');
        if (eq == NULL || strncmp(*env, prefix, sizeof prefix - 1) != 0)
            continue;
        char name[128];
        size_t len = (size_t)(eq - *env) - (sizeof prefix - 1);
        if (len >= sizeof name)
            continue;
        for (size_t i = 0; i < len; i++) {
            char c = (*env)[sizeof prefix - 1 + i];
            name[i] = c >= 'A' && c <= 'Z' ? (char)(c - 'A' + 'a') : c;
        }
        struct daemon__found f = daemon__option_find(o, name, len);
        if (f.row == NULL) /* other TERCET_ variables belong to other daemons */
            continue;
        if (aliases != daemon__same_name(f.row->name, name, len))
            TC_TRY(daemon__option_take(o, f, eq + 1, "environment"));
    }
    return TC_OK;
}

/* The order of the environment is arbitrary, so an option's current name overrides its alias. */
static tc_err apply_env(struct daemon_options *o, char **env) {
    TC_TRY(apply_env_names(o, env, /* aliases= */ true));
    return apply_env_names(o, env, /* aliases= */ false);
}

static bool is_verb(const char *const *verbs, const char *arg) {
    for (; verbs && *verbs; verbs++)
        if (strcmp(*verbs, arg) == 0)
            return true;
    return false;
}

/* Parse the flag at argv[*at] into its option and value. *at advances past a separate value. */
static tc_err parse_flag(struct daemon_options *o, int argc, char **argv, int *at,
                         struct daemon__found *ret_found, const char **ret_text) {
    const char *arg = argv[*at];
    const char *name = strncmp(arg, "--", 2) == 0 ? arg + 2 : "";
    const char *eq = strchr(name, '=');
    size_t len = eq ? (size_t)(eq - name) : strlen(name);
    struct daemon__found f = daemon__option_find(o, name, len);
    bool negated = false;
    if (f.row == NULL && eq == NULL && len > 3 && memcmp(name, "no-", 3) == 0) {
        f = daemon__option_find(o, name + 3, len - 3);
        negated = f.row != NULL && f.row->type == DAEMON_OPTION_BOOL;
        f.row = negated ? f.row : NULL;
    }
    if (f.row == NULL) {
        tc_buf_printf(&o->problem, "unknown option '%s'; see --help", arg);
        return TC_EINVAL;
    }
    *ret_found = f;
    *ret_text = negated ? "false" : "true";
    if (eq)
        *ret_text = eq + 1;
    else if (f.row->type != DAEMON_OPTION_BOOL) {
        if (*at + 1 >= argc) {
            tc_buf_printf(&o->problem, "%s needs a value: %s", arg, f.row->help);
            return TC_EINVAL;
        }
        *ret_text = argv[++*at];
    }
    return TC_OK;
}

/* With config_only, apply only --config and --node, which select the lines of the file. */
static tc_err apply_flags(struct daemon_options *o, int argc, char **argv, const char *const *verbs,
                          bool config_only) {
    for (int i = 1; i < argc; i++) {
        if (is_verb(verbs, argv[i]))
            continue;
        struct daemon__found f = {0};
        const char *text = NULL;
        TC_TRY(parse_flag(o, argc, argv, &i, &f, &text));
        if (!config_only || strcmp(f.row->name, "config") == 0 || strcmp(f.row->name, "node") == 0)
            TC_TRY(daemon__option_take(o, f, text, "command line"));
    }
    return TC_OK;
}

tc_err daemon_options_parse(struct daemon_options *o, int argc, char **argv, char **env,
                            const char *const *verbs) {
    TC_TRY(apply_defaults(o));
    TC_TRY(apply_env(o, env));
    TC_TRY(apply_flags(o, argc, argv, verbs, /* config_only= */ true));
    struct daemon__found config = daemon__option_find(o, "config", 6);
    const char *path = config.row ? *daemon__field_string(config) : "";
    if (path[0] != '\0') {
        TC_TRY(daemon__apply_file(o, path));
        TC_TRY(apply_env(o, env));
    }
    return apply_flags(o, argc, argv, verbs, /* config_only= */ false);
}

const char *daemon_options_string(const struct daemon_options *o, const char *name) {
    struct daemon__found f = daemon__option_find(o, name, strlen(name));
    return f.row && f.row->type == DAEMON_OPTION_STRING ? *daemon__field_string(f) : "";
}

bool daemon_options_is_unset(const struct daemon_options *o, const char *name) {
    struct daemon__found f = daemon__option_find(o, name, strlen(name));
    TC_ASSERT(f.row != NULL && f.row->type == DAEMON_OPTION_STRING);
    return *daemon__field_string(f) == f.row->value;
}

void daemon_options_deinit(struct daemon_options *o) {
    for (size_t i = 0; i < o->owned_count; i++)
        free(o->owned[i]);
    free(o->owned);
    tc_buf_deinit(&o->problem);
    tc_buf_deinit(&o->warnings);
    *o = (struct daemon_options){0};
}
