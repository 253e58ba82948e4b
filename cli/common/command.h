/* Declarations of commands and their options. One parser reads the arguments of every command from
 * these tables, and --help is generated from them.
 *
 * An option's value follows it as "--name value" or "--name=value". Options and positional
 * arguments may be mixed. If an option is repeated the last value counts, unless it is a list.
 * Values point into argv. These functions are not thread-safe. */
#ifndef TC_CLI_COMMON_COMMAND_H
#define TC_CLI_COMMON_COMMAND_H

#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

enum {
    COMMAND_EXIT_USAGE = 2,
    COMMAND_LIST_MAX = 4096, /* enough to name every store, or every partition of a table */
};

#define COMMAND_ARGS_UNLIMITED SIZE_MAX

struct command_list {
    const char *items[COMMAND_LIST_MAX];
    size_t count;
};

/* Some commands have a second form with options of its own, such as `tercet upgrade run`. */
enum command_form {
    COMMAND_FIRST_FORM,
    COMMAND_SECOND_FORM,
    COMMAND_BOTH_FORMS,
};

/* Exactly one of the pointers `flag`, `text`, `number` and `list` is set. The parser stores the
 * option's value there. */
struct command_option {
    const char *name;  /* "--days"; NULL ends a table */
    const char *alias; /* another accepted name, or NULL */
    const char *value; /* placeholder in the help, such as "N"; NULL for a flag */
    /* The default, parsed as if the user had typed it. If NULL, the variable is left unchanged. */
    const char *fallback;
    const char *help;
    bool *flag;
    const char **text;
    uint64_t *number;
    struct command_list *list;
    uint64_t min, max; /* range of a number; for a list, `max` limits its length */
    enum command_form form;
};

/* Whether a command accepts the options of connect.h, and whether the connection to the cluster is
 * opened before the command runs. */
enum command_access {
    COMMAND_NO_CLUSTER,
    COMMAND_READS_CLUSTER,
    COMMAND_CHANGES_CLUSTER, /* the nodes must belong to --cluster, even if that is the default */
    COMMAND_CONNECTS_ITSELF,
};

struct cluster;

/* One parsed command line. */
struct command_call {
    const struct command *command;
    char **args; /* the positional arguments */
    size_t arg_count;
    struct cluster *cluster; /* set if the command reads or changes a cluster */
    bool json;
    /* For each form, an option on the command line that only that form accepts. */
    const char *option_of_form[COMMAND_BOTH_FORMS];
};

struct command {
    const char *name;
    const char *alias;       /* another accepted name, or NULL */
    const char *summary;     /* one line for `tercet --help` */
    const char *usage;       /* one line per form, without "tercet " */
    const char *description; /* paragraphs and "  TERM\tdefinition" lines; the help wraps them */
    const char *exit_status; /* definitions of 0 and 1, formatted like `description` */
    const struct command_option *options;        /* may be NULL */
    const struct command_option *shared_options; /* a table that several commands use, or NULL */
    size_t args_min, args_max;
    bool allows_dash_args;   /* a positional argument may begin with a single dash */
    bool can_be_interrupted; /* it stops cleanly on Ctrl-C, with exit status 130 */
    enum command_access access;
    int (*run)(const struct command_call *call); /* returns the exit status */
};

/* Parse the arguments that follow the command's name. This reorders `argv`. `connection` is the
 * table of connection options, or NULL. Returns false after printing a usage error. */
bool command_parse(const struct command *command, const struct command_option *connection, int argc,
                   char **argv, struct command_call *ret_call);
bool command_wants_help(int argc, char **argv);
void command_print_help(FILE *out, const struct command *command,
                        const struct command_option *connection);

/* Print the message and the command's usage on standard error. Returns COMMAND_EXIT_USAGE. */
int command_usage_error(const struct command_call *call, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
/* Check that no option given belongs to the command's other form. If one does, print a usage error
 * and return false. */
bool command_check_form(const struct command_call *call, enum command_form form);
/* Parse a positive decimal number, such as a group id. Returns 0 if `text` is not one. */
uint64_t command_parse_id(const char *text);
/* Print the "usage:" lines. */
void command_print_usage(FILE *out, const struct command *command);

#endif
