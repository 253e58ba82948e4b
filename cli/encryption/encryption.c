/* `tercet encryption`: arguments, and the subcommands that need no cluster. */
#include "change.h"
#include "cli/commands.h"
#include "cli/common/connect.h"
#include "cli/common/files.h"
#include "cli/common/printable.h"
#include "cli/common/root_key.h"
#include "daemon/key_providers/rootkey.h"
#include "env/posix/millis.h"
#include "report.h"

static struct {
    const char *root_key, *archive;
    uint64_t timeout_s;
    bool archive_is_offline, force;
} options;

static bool generate_key(const char *path) {
    if (!cli_root_key_generate(path))
        return false;
    printable_fprintf(stdout, "Created the root key %s.\n", path);
    printf("Back it up apart from the cluster and its archive: without it, no data can be read.\n");
    return true;
}

static bool check_key(const char *urls) {
    struct crypto_root *root = NULL;
    bool ok = cli_root_key_open(urls, /* config= */ NULL, /* local_directory= */ NULL, &root);
    for (size_t i = 0; root && i < root->count; i++) {
        struct tc_buf sample = {0}, why = {0};
        tc_err err = rootkey_probe(root->keys[i], &sample, &why);
        if (err == TC_OK)
            printf("%s is usable\n", root->keys[i]->name);
        else
            printable_fprintf(stderr, "tercet encryption: %s is %s: %s\n", root->keys[i]->name,
                              err == TC_EKEY ? "unusable" : "unavailable", files_text(&why));
        ok = ok && err == TC_OK;
        tc_buf_deinit(&sample);
        tc_buf_deinit(&why);
    }
    crypto_root_free(root);
    return ok;
}

static const struct verb {
    const char *name;
    bool (*change)(const struct encryption_change *c);
    bool (*run_alone)(const char *argument);
} verbs[] = {
    {.name = "status"},
    {"enable", .change = encryption_enable},
    {"rotate", .change = encryption_rotate},
    {"rewrap", .change = encryption_rewrap},
    {"revoke-sessions", .change = encryption_revoke_sessions},
    {"reset-secrets", .change = encryption_reset_secrets},
    {"generate-key", .run_alone = generate_key},
    {"check-key", .run_alone = check_key},
};

static const struct verb *find_verb(const char *name) {
    for (size_t i = 0; i < sizeof verbs / sizeof verbs[0]; i++)
        if (strcmp(verbs[i].name, name) == 0)
            return &verbs[i];
    return NULL;
}

static int run_on_cluster(const struct command_call *call) {
    const struct verb *verb = find_verb(call->args[0]);
    struct cluster *cluster = call->cluster;
    struct crypto_root *root = NULL;
    if (!cli_root_key_open(options.root_key, cluster->config, cluster->local_directory, &root))
        return 1;
    struct survey survey = {.cluster = cluster, .root = root, .archive_url = options.archive};
    const struct encryption_change change = {
        .survey = &survey,
        .deadline_ms = options.timeout_s ? posix_mono_ms() + options.timeout_s * 1000 : UINT64_MAX,
        .archive_is_offline = options.archive_is_offline,
        .is_forced = options.force};
    bool ok = survey_open(&survey) &&
              (verb->change ? verb->change(&change) : encryption_report(&survey.state, call->json));
    survey_close(&survey);
    crypto_root_free(root);
    return ok ? 0 : 1;
}

static int run_encryption(const struct command_call *call) {
    const struct verb *verb = find_verb(call->args[0]);
    if (verb == NULL)
        return command_usage_error(call, "unknown subcommand '%s'", call->args[0]);
    if (verb->run_alone) {
        if (call->arg_count != 2 || !call->args[1][0])
            return command_usage_error(call, "%s needs an argument", verb->name);
        if (!command_check_form(call, COMMAND_SECOND_FORM))
            return COMMAND_EXIT_USAGE;
        return verb->run_alone(call->args[1]) ? 0 : 1;
    }
    if (call->arg_count > 1)
        return command_usage_error(call, "unexpected argument '%s'", call->args[1]);
    if (options.archive_is_offline && verb->change != encryption_enable)
        return command_usage_error(call, "--archive-offline applies only to enable");
    if (options.force && verb->change != encryption_reset_secrets)
        return command_usage_error(call, "--force applies only to reset-secrets");
    if (verb->change ? call->json : options.timeout_s > 0)
        return command_usage_error(call, "%s does not apply to %s",
                                   verb->change ? "--json" : "--timeout", verb->name);
    return connect_and_run(call, verb->change ? COMMAND_CHANGES_CLUSTER : COMMAND_READS_CLUSTER,
                           run_on_cluster);
}

static const struct command_option encryption_option_table[] = {
    {"--root-key", .value = "URLS", .text = &options.root_key, .help = CLI_ROOT_KEY_HELP},
    {"--archive", .value = "URL", .text = &options.archive,
     .help = "Location of the archive. Default: the one that the daemons use."},
    {"--archive-offline", .flag = &options.archive_is_offline,
     .help = "With enable: encrypt the archive while its daemons are stopped. This is needed only "
             "if the S3 server lacks conditional overwrites."},
    {"--force", .flag = &options.force,
     .help = "With reset-secrets: confirm that the root key of the secrets is lost."},
    {"--timeout", .value = "SECONDS", .number = &options.timeout_s, .min = 1, .max = UINT32_MAX,
     .help = "Stop waiting for the daemons after this time, and fail. The stores continue their "
             "work. Default: no limit."},
    {0},
};

const struct command encryption_command = {
    .name = "encryption",
    .summary = "Show and enable encryption at rest, and rotate its keys.",
    .usage = "encryption status [--json] [options]\n"
             "encryption enable|rotate|rewrap|revoke-sessions [options]\n"
             "encryption reset-secrets --force [options]\n"
             "encryption generate-key FILE\n"
             "encryption check-key URLS",
    .description =
        "Manage encryption at rest while the cluster keeps serving. Run the command where the "
        "archive and the root key are accessible. It is safe to interrupt a change and repeat it.\n"
        "\n"
        "  status\tShow each key ring, the root keys that wrap it, and whether plain data is "
        "left.\n"
        "  enable\tEncrypt an existing cluster and its archive. This cannot be undone.\n"
        "  rotate\tCreate new data keys, and wait until the stores have rewritten their files.\n"
        "  rewrap\tWrap every key ring with the first root key, so that the others can be "
        "removed.\n"
        "  revoke-sessions\tEnd all STS sessions, and create a new key for session tokens.\n"
        "  reset-secrets\tDiscard the secrets of access keys and triggers, if their root key is "
        "lost.\n"
        "  generate-key\tCreate a file with a random root key.\n"
        "  check-key\tPrint the names of root keys, and check that they can wrap and unwrap.",
    .exit_status = "  0\tSuccess. For status, the cluster is encrypted and nothing is pending.\n"
                   "  1\tThe command failed, or work remains.",
    .options = encryption_option_table,
    .args_min = 1,
    .args_max = 2,
    .access = COMMAND_CONNECTS_ITSELF,
    .run = run_encryption,
};
