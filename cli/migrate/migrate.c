/* `tercet migrate`: the command and its options. */
#include "run.h"

#include "base/utf8.h"
#include "check.h"
#include "cli/commands.h"
#include "cli/transfer/table_info.h"
#include "daemon/process/heap.h"

#include <stdlib.h>

#define UNSET UINT64_MAX

static struct run_options options = {.read_units = UNSET,
                                     .connections = UNSET,
                                     .late_write_s = UNSET,
                                     .settle_s = UNSET,
                                     .quiet_s = UNSET,
                                     .drain_s = UNSET,
                                     .watch_s = UNSET};
static struct side_options {
    const char *url, *streams_url, *ca, *region, *profile;
} from, to;

enum action_bit {
    CHECK = 1,
    COPY = 2,
    VERIFY = 4,
    VERIFY_ALONE = 8,
    CUTOVER = 16,
    REVERSE = 32,
    STATUS = 64,
    FOLLOWERS = COPY | VERIFY | CUTOVER | REVERSE,
};

static int run_check(struct run *r) {
    if (!run_connect(r) || !run_take_tables(r))
        return 1;
    return check_run(&(struct check_plan){.source = r->sides[MIGRATE_SOURCE],
                                          .target = r->sides[MIGRATE_TARGET],
                                          .state = &r->state,
                                          .read_units = r->options->read_units,
                                          .json = r->options->json});
}

static const struct action {
    const char *name;
    enum action_bit bit;
    int (*run)(struct run *r);
} actions[] = {
    {"check", CHECK, run_check},       {"copy", COPY, run_copy},
    {"verify", VERIFY, run_verify},    {"cutover", CUTOVER, run_cutover},
    {"reverse", REVERSE, run_reverse}, {"status", STATUS, run_status},
};
static const struct action verify_alone = {"verify --from", VERIFY_ALONE, run_verify_alone};

/* The actions that accept an option, by its variable. Other options suit all but `status`. */
static const struct scope {
    const void *variable;
    unsigned actions;
    uint64_t fallback;
} scopes[] = {
    {(const void *)&options.directory, FOLLOWERS | STATUS, 0},
    {(const void *)&from.streams_url, FOLLOWERS | CHECK, 0},
    {(const void *)&to.streams_url, FOLLOWERS, 0},
    {&options.read_units, FOLLOWERS | VERIFY_ALONE | CHECK, 1000},
    {&options.connections, FOLLOWERS | VERIFY_ALONE, 16},
    {&options.late_write_s, FOLLOWERS | VERIFY_ALONE, 60},
    {&options.settle_s, COPY | VERIFY | VERIFY_ALONE | REVERSE, 1},
    {&options.enable_stream, COPY | REVERSE, 0},
    {&options.no_copy, COPY, 0},
    {&options.no_follow, COPY | REVERSE, 0},
    {&options.repair, VERIFY | VERIFY_ALONE, 0},
    {(const void *)&options.pause, CUTOVER, 0},
    {(const void *)&options.switch_clients, CUTOVER, 0},
    {(const void *)&options.resume, CUTOVER, 0},
    {&options.close_stream, CUTOVER, 0},
    {&options.quiet_s, CUTOVER, 2},
    {&options.drain_s, CUTOVER, 30},
    {&options.watch_s, CUTOVER, 10},
    {&options.json, CHECK | VERIFY | VERIFY_ALONE | STATUS, 0},
};

/* These functions return 0, or the exit status of a usage error. */

static int check_option(const struct command_call *call, const struct action *a,
                        const struct command_option *o) {
    const void *variable = o->flag   ? (const void *)o->flag
                           : o->text ? (const void *)o->text
                                     : (const void *)o->number;
    struct scope scope = {variable, ~(unsigned)STATUS, 0};
    for (size_t i = 0; i < sizeof scopes / sizeof *scopes; i++)
        if (scopes[i].variable == variable)
            scope = scopes[i];
    if (o->number && *o->number == UNSET)
        *o->number = scope.fallback;
    else if ((o->number || (o->flag && *o->flag) || (o->text && *o->text)) &&
             (scope.actions & a->bit) == 0)
        return command_usage_error(call, "`migrate %s` does not take %s", a->name, o->name);
    if (o->text && *o->text && **o->text == '\0')
        return command_usage_error(call, "%s must not be empty", o->name);
    return 0;
}

static bool copy_text(const char *text, char *ret_text, size_t size) {
    return text == NULL || (tc_utf8_valid(tc_slice_str(text)) &&
                            (size_t)snprintf(ret_text, size, "%s", text) < size);
}

static int take_side(const struct command_call *call, const char *option,
                     const struct side_options *o, struct migrate_endpoint *e) {
    /* The state outlives the working directory. */
    char *ca = o->ca ? realpath(o->ca, NULL) : NULL;
    if (o->ca && ca == NULL)
        return command_usage_error(call, "%s-ca: cannot find %s", option, o->ca);
    const bool fits = copy_text(o->url, e->url, sizeof e->url) &&
                      copy_text(o->streams_url, e->streams_url, sizeof e->streams_url) &&
                      copy_text(ca, e->ca, sizeof e->ca) &&
                      copy_text(o->region, e->region, sizeof e->region) &&
                      copy_text(o->profile, e->profile, sizeof e->profile);
    free(ca);
    return fits ? 0
                : command_usage_error(call, "a value of the %s options is too long or not UTF-8",
                                      option);
}

static int take_table(const struct command_call *call, const char *argument) {
    struct migrate_state *given = &options.given;
    struct migrate_table *t = migrate_state_add_table(given);
    const size_t len = strcspn(argument, "=");
    const struct tc_slice names[MIGRATE_SIDES] = {
        tc_slice(argument, len), tc_slice_str(argument[len] ? argument + len + 1 : argument)};
    for (enum migrate_side side = 0; side < MIGRATE_SIDES; side++) {
        char *name = t->sides[side].name;
        (void)snprintf(name, MIGRATE_NAME_BYTES, "%.*s", TC_SLICE_ARGS(names[side]));
        if (names[side].len >= MIGRATE_NAME_BYTES || !table_info_is_name(name))
            return command_usage_error(
                call,
                "a table's name has 3 to 255 letters, digits, underscores, hyphens or periods");
        for (const struct migrate_table *other = given->tables; other < t; other++)
            if (strcmp(other->sides[side].name, name) == 0)
                return command_usage_error(call, "the table %s is given twice", name);
    }
    return 0;
}

static int take_arguments(const struct command_call *call, const struct action *a) {
    int status = 0;
    for (const struct command_option *o = call->command->options; status == 0 && o->name; o++)
        status = check_option(call, a, o);
    if (status == 0 && call->arg_count > 1 && (a->bit & (CHECK | COPY | VERIFY_ALONE)) == 0)
        return command_usage_error(call, "`migrate %s` takes no table, and uses those of its state",
                                   a->name);
    if (status == 0 && (a->bit & (CHECK | VERIFY_ALONE)) && from.url == NULL)
        return command_usage_error(call, "give the source with --from URL");
    if (status == 0 && to.url == NULL &&
        (a->bit == VERIFY_ALONE || (a->bit == CHECK && (to.ca || to.region || to.profile))))
        return command_usage_error(call, "give the target with --to URL");
    for (size_t i = 1; status == 0 && i < call->arg_count; i++)
        status = take_table(call, call->args[i]);
    if (status == 0)
        status = take_side(call, "--from", &from, &options.given.endpoints[MIGRATE_SOURCE]);
    return status ? status : take_side(call, "--to", &to, &options.given.endpoints[MIGRATE_TARGET]);
}

static const struct action *find_action(const struct command_call *call) {
    for (const struct action *a = actions; a < actions + sizeof actions / sizeof *actions; a++)
        if (strcmp(a->name, call->args[0]) == 0)
            return a->bit == VERIFY && (from.url || to.url || call->arg_count > 1) ? &verify_alone
                                                                                   : a;
    return NULL;
}

static int run_migrate(const struct command_call *call) {
    const struct action *a = find_action(call);
    int status = a ? take_arguments(call, a)
                   : command_usage_error(call, "unknown action '%s'", call->args[0]);
    if (a && status == 0) {
        struct run r;
        options.directory = options.directory ? options.directory : "tercet-migration";
        daemon_heap_return_large_buffers(); /* the pages of scans */
        run_init(&r, &options);
        status = a->run(&r);
        run_deinit(&r);
    }
    migrate_state_deinit(&options.given);
    return status;
}

static const struct command_option migrate_option_table[] = {
    {"--from", .value = "URL", .text = &from.url,
     .help = "Endpoint of the source, which the application uses now."},
    {"--from-profile", .value = "NAME", .text = &from.profile,
     .help = "AWS profile with the source's credentials. Default: those of the environment."},
    {"--from-region", .value = "NAME", .text = &from.region,
     .help = "Region of the source. Default: from the URL, the profile or the environment."},
    {"--from-streams", .value = "URL", .text = &from.streams_url,
     .help = "Endpoint of the source's streams. Default: derived from --from."},
    {"--from-ca", .value = "FILE", .text = &from.ca,
     .help = "Certificate authority of the source. Default: the profile's, or the system's."},
    {"--to", .value = "URL", .text = &to.url, .help = "Endpoint of the target."},
    {"--to-profile", .value = "NAME", .text = &to.profile, .help = "Like --from-profile."},
    {"--to-region", .value = "NAME", .text = &to.region, .help = "Like --from-region."},
    {"--to-streams", .value = "URL", .text = &to.streams_url, .help = "Like --from-streams."},
    {"--to-ca", .value = "FILE", .text = &to.ca, .help = "Like --from-ca."},
    {"--state", .value = "DIR", .text = &options.directory,
     .help = "Directory that holds the migration's endpoints, tables and progress. Default: "
             "tercet-migration."},
    {"--read-units", .value = "N", .number = &options.read_units, .max = MIGRATE_READ_UNITS_MAX,
     .help = "Read units per second to use on the source, or 0 for no limit. Default: 1000."},
    {"--connections", .value = "N", .number = &options.connections, .min = 1,
     .max = MIGRATE_CONNECTIONS_MAX,
     .help = "Concurrent requests for the scan, for the streams and for their changes, each. "
             "Default: 16."},
    {"--enable-stream", .flag = &options.enable_stream,
     .help = "For copy and reverse: enable a stream on each source table that has none."},
    {"--no-copy", .flag = &options.no_copy,
     .help = "For copy: the target is already filled, so only follow, verify and repair. This "
             "deletes the items that the source lacks."},
    {"--no-follow", .flag = &options.no_follow,
     .help = "For copy and reverse: exit when the target is ready for the cutover."},
    {"--repair", .flag = &options.repair,
     .help = "For verify: make the target equal to the source. A migration always does that."},
    {"--settle-seconds", .value = "N", .number = &options.settle_s, .min = 1, .max = 3600,
     .help = "How long a difference must persist to count. Default: 1."},
    {"--late-write-seconds", .value = "N", .number = &options.late_write_s, .min = 1, .max = 3600,
     .help = "How long a write without a response is assumed to be able to take effect. The "
             "command waits this long after a crash, and before a cutover. Default: 60."},
    {"--pause", .value = "COMMAND", .text = &options.pause,
     .help = "For cutover: shell command that stops all writers, and exits when their requests "
             "have ended. Default: ask on standard input."},
    {"--switch", .value = "COMMAND", .text = &options.switch_clients,
     .help = "For cutover: shell command that points the clients at the target and resumes the "
             "writers. It runs again if the cutover is interrupted and repeated."},
    {"--resume", .value = "COMMAND", .text = &options.resume,
     .help = "For cutover: shell command that resumes the writers on the source, if the drain "
             "fails."},
    {"--close-stream", .flag = &options.close_stream,
     .help = "For cutover: prove the drain by disabling the source's streams. This also ends "
             "them for their other consumers."},
    {"--quiet-seconds", .value = "N", .number = &options.quiet_s, .min = 1, .max = 3600,
     .help = "For cutover: how long the streams must show no write. Default: 2."},
    {"--drain-seconds", .value = "N", .number = &options.drain_s, .min = 1, .max = 86400,
     .help = "For cutover: how much longer the drain may take before it fails. Default: 30."},
    {"--watch-seconds", .value = "N", .number = &options.watch_s, .max = 86400,
     .help = "For cutover: how long to look for stray writes on the old side afterwards, unless "
             "its streams were closed. Default: 10."},
    {"--json", .flag = &options.json,
     .help = "For check, verify and status: print the results as JSON."},
    {0},
};

const struct command migrate_command = {
    .name = "migrate",
    .summary = "Move a live application's tables between two endpoints, and back.",
    .usage = "migrate check [TABLE[=NAME]...] --from URL [--to URL] [options]\n"
             "migrate copy [TABLE[=NAME]... --from URL --to URL] [options]\n"
             "migrate verify [[TABLE[=NAME]...] --from URL --to URL] [options]\n"
             "migrate cutover [--pause COMMAND] [--switch COMMAND] [options]\n"
             "migrate reverse [options]\n"
             "migrate status [--json]",
    .description =
        "Copy tables while the application writes to them, prove the copy, and switch with a short "
        "write pause. Either side can be Amazon DynamoDB, Tercet or another compatible server. "
        "NAME is the table's name in the target. An action that was interrupted resumes when you "
        "run it again.\n"
        "\n"
        "  check\tReport what carries over, and the expected cost. This changes nothing.\n"
        "  copy\tCreate the tables, copy and verify them, and follow their changes until Ctrl-C.\n"
        "  verify\tVerify and repair the migration again. With --from and --to, compare any "
        "tables, by default all of the source's, without a migration.\n"
        "  cutover\tPause the writers, drain the changes, enable streams and TTL, and switch. The "
        "target then becomes the source.\n"
        "  reverse\tAfter a cutover, keep the old side current, so that another cutover can move "
        "back.\n"
        "  status\tShow how far the migration is.",
    .exit_status = "  0\tThe action is complete.\n"
                   "  1\tIt failed or was refused, or a difference, rejected item or stray write "
                   "remains.",
    .options = migrate_option_table,
    .args_min = 1,
    .args_max = 1 + MIGRATE_TABLES_MAX,
    .can_be_interrupted = true,
    .run = run_migrate,
};
