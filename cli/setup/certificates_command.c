/* `tercet certificates`: renew the machines' certificates, or rotate their authority. */
#include "certificates.h"
#include "cli/commands.h"
#include "cli/common/files.h"
#include "plan.h"

#include <stdio.h>

static const char usage[] =
    "usage: tercet certificates renew DIRECTORY [HOST]\n"
    "       tercet certificates add-ca | switch-ca | remove-old-ca DIRECTORY\n"
    "\n"
    "Changes the files that `tercet init` wrote, and prints the commands that install them. The\n"
    "cluster keeps serving. Each step can be repeated.\n"
    "\n"
    "  renew           new keys and certificates for one year, for one machine or for all\n"
    "\n"
    "To replace the certificate authority, finish these three steps one after the other:\n"
    "\n"
    "  add-ca          create a new authority, and trust it beside the old one\n"
    "  switch-ca       give every machine a certificate of the new authority\n"
    "  remove-old-ca   stop trusting the old authority\n";

/* The machines from first to end. */
struct selection {
    struct plan plan;
    size_t first, end;
};

static tc_err renew(const struct selection *s) {
    char machine[PLAN_PATH_BYTES];
    for (size_t i = s->first; i < s->end; i++) {
        plan_machine_directory(&s->plan, i, machine);
        for (enum certificates_holder h = 0; h < plan_certificate_count(&s->plan); h++)
            TC_TRY(certificates_issue(s->plan.directory, machine, s->plan.machines[i].host, h));
    }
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
    return renew(s);
}

static tc_err remove_old_ca(const struct selection *s) {
    char machine[PLAN_PATH_BYTES];
    if (certificates_rotation(s->plan.directory) == CERTIFICATES_ADDED)
        return wrong_order("switch-ca");
    for (size_t i = s->first; i < s->end; i++) {
        plan_machine_directory(&s->plan, i, machine);
        for (enum certificates_holder h = 0; h < plan_certificate_count(&s->plan); h++)
            if (!certificates_is_current(s->plan.directory, machine, h))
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
    {"renew", renew, ""},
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
               "  ssh root@%s systemctl try-restart tercet@canary\n",
               host, host);
    }
    fputs(step->afterwards, stdout);
}

static const struct step *find_step(const char *name) {
    for (size_t i = 0; i < sizeof steps / sizeof steps[0]; i++)
        if (strcmp(steps[i].name, name) == 0)
            return &steps[i];
    return NULL;
}

int ctl_certificates(int argc, char **argv) {
    static struct selection s;
    if (ctl_help_asked(argc, argv)) {
        fputs(usage, stdout);
        return 0;
    }
    const struct step *step = argc >= 2 ? find_step(argv[0]) : NULL;
    if (step == NULL || argc > (step->run == renew ? 3 : 2)) {
        fputs(usage, stderr);
        return 2;
    }
    if (!plan_load_existing(argv[1], &s.plan))
        return 2;
    s.first = argc == 3 ? plan_find(&s.plan, argv[2]) : 0;
    if (s.first == SIZE_MAX) {
        fprintf(stderr, "tercet certificates: %s has no machine %s\n", argv[1], argv[2]);
        return 2;
    }
    s.end = argc == 3 ? s.first + 1 : s.plan.count;
    if (step->run(&s) != TC_OK)
        return 1;
    print_commands(&s, step);
    return 0;
}
