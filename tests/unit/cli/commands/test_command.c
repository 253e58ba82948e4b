/* The option parser and the generated help. */
#include "cli/common/command.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "test_commands.h"

static struct values {
    bool watch;
    const char *to;
    uint64_t days;
    struct command_list lost;
} values;

static const struct command_option table[] = {
    {"--watch", .flag = &values.watch, .help = "Wait."},
    {"--to", .alias = "--target", .value = "DIR", .text = &values.to, .form = COMMAND_SECOND_FORM,
     .help = "Where."},
    {"--days", .value = "N", .number = &values.days, .min = 1, .max = 9, .fallback = "7",
     .help = "Days."},
    {"--lost", .value = "NODE", .list = &values.lost, .max = 2, .help = "Lost."},
    {0},
};

static const struct command command = {.name = "try",
                                       .usage = "try NAME\ntry --watch",
                                       .description = "Try it.\n\n  TERM\tMeaning.",
                                       .exit_status = "  0\tSuccess.",
                                       .options = table,
                                       .args_min = 1,
                                       .args_max = 2};

static struct command_call call;

static bool parse_line(const char *line) {
    static char text[256], *argv[16];
    int argc = 0;
    snprintf(text, sizeof text, "%s", line);
    for (char *rest = text; rest;)
        argv[argc++] = strsep(&rest, " ");
    values = (struct values){0};
    return command_parse(&command, /* connection= */ NULL, argc, argv, &call);
}

void options_and_arguments_can_be_mixed(void **state) {
    (void)state;
    assert_true(parse_line("--lost a one --lost=b --watch two"));
    assert_true(values.watch && values.days == 7 && values.lost.count == 2 && call.arg_count == 2);
    assert_string_equal(values.lost.items[1], "b");
    assert_string_equal(call.args[1], "two");
    assert_true(command_check_form(&call, COMMAND_FIRST_FORM));

    assert_true(parse_line("one --to x --target=s3://b?k=v"));
    assert_string_equal(values.to, "s3://b?k=v");
    assert_false(command_check_form(&call, COMMAND_FIRST_FORM));
}

void invalid_command_lines_are_rejected(void **state) {
    static const char *const lines[] = {
        "--watch",     "a b c",     "a --fly",    "a -x",
        "a --watch=1", "a --to",    "a --days 0", "a --days 10",
        "a --days 1x", "a --days=", "a --day 1",  "a --lost 1 --lost 2 --lost 3"};
    (void)state;
    for (size_t i = 0; i < sizeof lines / sizeof lines[0]; i++)
        assert_false(parse_line(lines[i]));
}

void help_has_every_section(void **state) {
    char *text = NULL;
    size_t len = 0;
    FILE *out = open_memstream(&text, &len);
    (void)state;
    command_print_help(out, &command, /* connection= */ NULL);
    assert_int_equal(fclose(out), 0);
    assert_string_equal(text, "usage: tercet try NAME\n"
                              "       tercet try --watch\n\n"
                              "Try it.\n\n"
                              "  TERM            Meaning.\n\n"
                              "Options:\n"
                              "  --watch                 Wait.\n"
                              "  --to DIR                Where. Alias: --target.\n"
                              "  --days N                Days. Default: 7.\n"
                              "  --lost NODE             Lost.\n\n"
                              "Exit status:\n"
                              "  0               Success.\n"
                              "  2               The arguments are invalid.\n");
    free(text);
}
