#include "command.h"

#include "base/assert.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

enum {
    TABLES = 3, /* the command's own options, shared ones and connection options */
};

int command_usage_error(const struct command_call *call, const char *format, ...) {
    va_list args;
    fprintf(stderr, "tercet %s: ", call->command->name);
    va_start(args, format);
    vfprintf(stderr, format, args);
    va_end(args);
    fputs("\n\n", stderr);
    command_print_usage(stderr, call->command);
    fprintf(stderr, "Run `tercet %s --help` for details.\n", call->command->name);
    return COMMAND_EXIT_USAGE;
}

static bool parse_number(const char *text, uint64_t *ret_value) {
    char *end;
    *ret_value = strtoull(text, &end, 10);
    return *end == '\0' && end != text && text[0] != '-';
}

uint64_t command_parse_id(const char *text) {
    uint64_t id;
    return parse_number(text, &id) ? id : 0;
}

static bool store_value(const struct command_call *call, const struct command_option *o,
                        const char *value) {
    if (o->text) {
        *o->text = value;
        return true;
    }
    if (o->list) {
        TC_ASSERT(o->max <= COMMAND_LIST_MAX);
        if (o->list->count == o->max) {
            command_usage_error(call, "too many %s options; the limit is %" PRIu64, o->name,
                                o->max);
            return false;
        }
        o->list->items[o->list->count++] = value;
        return true;
    }
    TC_ASSERT(o->number != NULL);
    if (parse_number(value, o->number) && *o->number >= o->min && *o->number <= o->max)
        return true;
    if (o->max == UINT64_MAX)
        command_usage_error(call, "%s takes a number of at least %" PRIu64 ", not '%s'", o->name,
                            o->min, value);
    else
        command_usage_error(call, "%s takes a number from %" PRIu64 " to %" PRIu64 ", not '%s'",
                            o->name, o->min, o->max, value);
    return false;
}

static bool is_spelling_of(const char *arg, const char *name) {
    size_t len = strcspn(arg, "=");
    return name && strlen(name) == len && memcmp(arg, name, len) == 0;
}

static const struct command_option *find_option(const struct command_option *const *tables,
                                                const char *arg) {
    for (size_t i = 0; i < TABLES; i++)
        for (const struct command_option *o = tables[i]; o && o->name; o++)
            if (is_spelling_of(arg, o->name) || is_spelling_of(arg, o->alias))
                return o;
    return NULL;
}

/* Parse the option at argv[*at], and advance *at if its value is the next argument. */
static bool parse_option(struct command_call *call, const struct command_option *o, int argc,
                         char **argv, int *at) {
    const char *equals = strchr(argv[*at], '=');
    if (o->form != COMMAND_BOTH_FORMS)
        call->option_of_form[o->form] = o->name;
    if (o->flag && equals == NULL) {
        *o->flag = true;
        return true;
    }
    if (o->flag == NULL && (equals || *at + 1 < argc))
        return store_value(call, o, equals ? equals + 1 : argv[++*at]);
    command_usage_error(call, "%s %s", o->name, o->flag ? "takes no value" : "needs a value");
    return false;
}

static void store_defaults(const struct command_call *call, const struct command_option *table) {
    for (const struct command_option *o = table; o && o->name; o++) {
        bool is_valid = o->fallback == NULL || store_value(call, o, o->fallback);
        TC_ASSERT(is_valid);
    }
}

static bool is_positional(const struct command *command, const char *arg) {
    return arg[0] != '-' || (arg[1] == '\0' && command->args_max == COMMAND_ARGS_UNLIMITED) ||
           (command->allows_dash_args && arg[1] != '-');
}

bool command_parse(const struct command *command, const struct command_option *connection, int argc,
                   char **argv, struct command_call *ret_call) {
    const struct command_option *const tables[TABLES] = {command->options, command->shared_options,
                                                         connection};
    struct command_call *call = ret_call;
    *call = (struct command_call){.command = command, .args = argv};
    for (size_t i = 0; i < TABLES; i++)
        store_defaults(call, tables[i]);
    for (int at = 0; at < argc; at++) {
        if (is_positional(command, argv[at])) {
            argv[call->arg_count++] = argv[at];
            continue;
        }
        const struct command_option *o = find_option(tables, argv[at]);
        if (o == NULL)
            command_usage_error(call, "unknown option '%s'", argv[at]);
        if (o == NULL || !parse_option(call, o, argc, argv, &at))
            return false;
    }
    if (call->arg_count > command->args_max)
        command_usage_error(call, "unexpected argument '%s'", argv[command->args_max]);
    else if (call->arg_count < command->args_min)
        command_usage_error(call, "an argument is missing");
    return call->arg_count >= command->args_min && call->arg_count <= command->args_max;
}

bool command_check_form(const struct command_call *call, enum command_form form) {
    TC_ASSERT(form != COMMAND_BOTH_FORMS);
    const char *other =
        call->option_of_form[form == COMMAND_FIRST_FORM ? COMMAND_SECOND_FORM : COMMAND_FIRST_FORM];
    if (other)
        command_usage_error(call, "%s does not apply to this form of the command", other);
    return other == NULL;
}

bool command_wants_help(int argc, char **argv) {
    for (int i = 0; i < argc; i++)
        if (strcmp(argv[i], "--help") == 0 || strcmp(argv[i], "-h") == 0)
            return true;
    return false;
}
