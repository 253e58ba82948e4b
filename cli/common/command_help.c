/* Generates a command's --help: usage, description, options with their defaults, exit status. */
#include "command.h"

#include "base/buf.h"
#include "cli/commands.h"

#include <string.h>

enum {
    COLUMNS = 100,
    TERM_COLUMNS = 18,   /* where definitions in a description begin */
    OPTION_COLUMNS = 26, /* where the help of an option begins */
};

/* Print the words of text, beginning at column indent and wrapping to it. */
static void print_wrapped(FILE *out, struct tc_slice text, size_t indent) {
    for (size_t column = indent; text.len > 0;) {
        struct tc_slice word = tc_slice_cut(&text, ' ');
        if (column > indent && column + 1 + word.len > COLUMNS) {
            fprintf(out, "\n%*s", (int)indent, "");
            column = indent;
        }
        column += (size_t)fprintf(out, "%s%.*s", column > indent ? " " : "", TC_SLICE_ARGS(word));
    }
    fputc('\n', out);
}

static void print_definition(FILE *out, struct tc_slice term, struct tc_slice text, size_t indent) {
    if (term.len + 2 > indent)
        fprintf(out, "%.*s\n%*s", TC_SLICE_ARGS(term), (int)indent, "");
    else
        fprintf(out, "%-*.*s", (int)indent, TC_SLICE_ARGS(term));
    print_wrapped(out, text, indent);
}

static void print_description(FILE *out, const char *description) {
    for (struct tc_slice rest = tc_slice_str(description); rest.len > 0;) {
        struct tc_slice line = tc_slice_cut(&rest, '\n'), head = tc_slice_cut(&line, '\t');
        if (line.len > 0)
            print_definition(out, head, line, TERM_COLUMNS);
        else
            print_wrapped(out, head, /* indent= */ 0);
    }
}

static void print_options(FILE *out, const struct command_option *table) {
    for (const struct command_option *o = table; o && o->name; o++) {
        struct tc_buf term = {0}, text = {0};
        tc_buf_printf(&term, "  %s%s%s", o->name, o->value ? " " : "", o->value ? o->value : "");
        tc_buf_append_str(&text, o->help);
        if (o->fallback)
            tc_buf_printf(&text, " Default: %s.", o->fallback);
        if (o->alias)
            tc_buf_printf(&text, " Alias: %s.", o->alias);
        print_definition(out, tc_buf_slice(&term), tc_buf_slice(&text), OPTION_COLUMNS);
        tc_buf_deinit(&term);
        tc_buf_deinit(&text);
    }
}

void command_print_usage(FILE *out, const struct command *command) {
    const char *label = "usage:";
    for (struct tc_slice rest = tc_slice_str(command->usage); rest.len > 0; label = "") {
        struct tc_slice form = tc_slice_cut(&rest, '\n');
        fprintf(out, "%6s tercet %.*s\n", label, TC_SLICE_ARGS(form));
    }
}

void command_print_help(FILE *out, const struct command *command,
                        const struct command_option *connection) {
    command_print_usage(out, command);
    fputc('\n', out);
    print_description(out, command->description);
    if (command->alias)
        fprintf(out, "\n`tercet %s` is an alias of this command.\n", command->alias);
    if (command->options || command->shared_options)
        fputs("\nOptions:\n", out);
    print_options(out, command->options);
    print_options(out, command->shared_options);
    if (connection)
        fputs("\nCommon options:\n", out);
    print_options(out, connection);
    fputs("\nExit status:\n", out);
    print_description(out, command->exit_status);
    print_description(out, "  2\tThe arguments are invalid.");
    if (command->can_be_interrupted)
        print_description(out, "  130\tThe command was interrupted.");
}
