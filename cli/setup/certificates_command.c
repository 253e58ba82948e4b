/* `tercet certificates`: renew the machines' certificates, or rotate their authority. */
#include "certificates.h"
#include "cli/commands.h"
#include "cli/common/files.h"
#include "plan.h"

#include <stdio.h>

/* The machines from first to end. */
struct selection {
    struct plan plan;
    size_t first, end;
};

static tc_err renew_certificates(const struct selection *s) {
    for (size_t i = s->first; i < s->end; i++)
        for (enum certificates_holder h = 0; h < CERTIFICATES_HOLDERS; h++)
            TC_TRY(plan_issue_certificate(&s->plan, i, h));
    return TC_OK;
}

static tc_err copy_trusted(const struct selection *s) {
    char machine[PLAN_PATH_BYTES];
    for (size_t i = s->first; i < s->end; i++) {
        plan_machine_directory(&s->plan, i, machine);
        TC_TRY(files_copy(s->plan.directory, machine, "ca.crt"));
    }
    return TC_OK;
}

static tc_err wrong_order(const char *first) {
    fprintf(stderr, "tercet certificates: nothing was changed; finish `%s` first\n", first);
    return TC_EINVAL;
}

static tc_err add_ca(const struct selection *s) {
    enum certificates_rotation state = certificates_rotation(s->plan.directory);
    if (state == CERTIFICATES_SWITCHED)
        return wrong_order("remove-old-ca");
    if (state == CERTIFICATES_ONE_AUTHORITY)
        TC_TRY(certificates_add_authority(s->plan.directory, s->plan.cluster));
    return copy_trusted(s);
}

static tc_err switch_ca(const struct selection *s) {
    enum certificates_rotation state = certificates_rotation(s->plan.directory);
    if (state == CERTIFICATES_ONE_AUTHORITY)
        return wrong_order("add-ca");
    if (state == CERTIFICATES_ADDED)
        TC_TRY(certificates_switch_authority(s->plan.directory));
    return renew_certificates(s);
}

static tc_err remove_old_ca(const struct selection *s) {
    char machine[PLAN_PATH_BYTES];
    if (certificates_rotation(s->plan.directory) == CERTIFICATES_ADDED)
        return wrong_order("switch-ca");
    for (size_t i = s->first; i < s->end; i++) {
        plan_machine_directory(&s->plan, i, machine);
        for (enum certificates_holder h = 0; h < CERTIFICATES_HOLDERS; h++)
            if (plan_certificate_name(&s->plan, i, h) &&
                !certificates_is_current(s->plan.directory, machine, h))
                return wrong_order("switch-ca");
    }
    TC_TRY(certificates_drop_old_authorities(s->plan.directory));
    return copy_trusted(s);
}

static const struct step {
    const char *name;
    tc_err (*run)(const struct selection *s);
    const char *afterwards;
} steps[] = {
    {"renew", renew_certificates, ""},
    {"add-ca", add_ca,
     "\nGive the new ca.crt to every client as well, and then continue with `switch-ca`.\n"},
    {"switch-ca", switch_ca,
     "\nContinue with `remove-old-ca` when these commands have succeeded on every machine.\n"},
    {"remove-old-ca", remove_old_ca, "\nGive the new ca.crt to every client as well.\n"},
};

/* Connections between daemons notice new files. Routers and canaries do not, for HTTPS. */
static void print_commands(const struct selection *s, const struct step *step) {
    printf("Install the new files:\n\n");
    for (size_t i = s->first; i < s->end; i++) {
        const char *host = s->plan.machines[i].host;
        plan_print_install(&s->plan, i);
        printf("  ssh root@%s systemctl try-reload-or-restart tercet@router\n"
               "  ssh root@%s systemctl try-restart tercet@canary%s%s%s\n",
               host, host, plan_runs(&s->plan, i, DAEMON_TRIGGER) ? " tercet@trigger" : "",
               plan_runs(&s->plan, i, DAEMON_REPLICATOR) ? " tercet@replicator" : "",
               plan_runs(&s->plan, i, DAEMON_CONSOLE) ? " tercet@console" : "");
    }
    if (s->plan.region[0] && (step->run == add_ca || step->run == remove_old_ca))
        printf(
            "\nThen run `tercet region export`, and `tercet region add` in every other region.\n");
    fputs(step->afterwards, stdout);
}

static const struct step *find_step(const char *name) {
    for (size_t i = 0; i < sizeof steps / sizeof steps[0]; i++)
        if (strcmp(steps[i].name, name) == 0)
            return &steps[i];
    return NULL;
}

static int run_certificates(const struct command_call *call) {
    static struct selection s;
    const char *directory = call->args[1], *host = call->arg_count == 3 ? call->args[2] : NULL;
    const struct step *step = find_step(call->args[0]);
    if (step == NULL)
        return command_usage_error(call, "unknown subcommand '%s'", call->args[0]);
    if (host && step->run != renew_certificates)
        return command_usage_error(call, "only renew takes a HOST");
    if (!plan_load_existing(directory, &s.plan))
        return 2;
    s.first = host ? plan_find(&s.plan, host) : 0;
    if (s.first == SIZE_MAX) {
        fprintf(stderr, "tercet certificates: %s has no machine %s\n", directory, host);
        return 2;
    }
    s.end = host ? s.first + 1 : s.plan.count;
    if (step->run(&s) != TC_OK)
        return 1;
    print_commands(&s, step);
    return 0;
}

const struct command certificates_command = {
    .name = "certificates",
    .summary = "Renew the machines' certificates, or rotate their certificate authority.",
    .usage = "certificates renew DIRECTORY [HOST]\n"
             "certificates add-ca|switch-ca|remove-old-ca DIRECTORY",
    .description =
        "Update the files that `tercet init` wrote to DIRECTORY, and print the commands that "
        "install them. The cluster keeps serving, and each step is safe to repeat.\n"
        "\n"
        "  renew\tIssue new keys and certificates, valid for one year, for HOST or for all "
        "machines.\n"
        "\n"
        "To replace the certificate authority, complete these three steps in order:\n"
        "\n"
        "  add-ca\tCreate a new authority, and trust it alongside the old one.\n"
        "  switch-ca\tGive every machine a certificate from the new authority.\n"
        "  remove-old-ca\tStop trusting the old authority.",
    .exit_status = "  0\tSuccess.\n"
                   "  1\tA file could not be written, or an earlier step has not been completed.",
    .args_min = 2,
    .args_max = 3,
    .allows_dash_args = true,
    .run = run_certificates,
};
