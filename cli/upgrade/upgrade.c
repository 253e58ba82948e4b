/* `tercet upgrade`: show versions and format levels, run a rolling upgrade, and finalize it. */
#include "upgrade.h"

#include "cli/commands.h"
#include "cli/common/connect.h"
#include "cli/common/view.h"
#include "cli/local/local.h"
#include "cluster/admin/cluster.h"
#include "cluster/admin/groups.h"
#include "cluster/admin/records.h"
#include "cluster/emit/emit.h"
#include "engine/system/system.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum {
    WATCH_S_DEFAULT = 5,
};

static struct {
    const char *to, *back, *only, *baseline;
    uint64_t watch_s;
    struct upgrade_machines_options machines;
} options;

static uint32_t level_of(const Tercet__Pb__NodeInfoReply *r) {
    return r->format_level ? r->format_level : 1;
}

/* Return the highest format level that every node can read, or 0 if a node is unreachable.
 * *ret_by names the limiting node. */
static uint32_t lowest_readable_level(const struct view *v, const char **ret_by) {
    const Tercet__Pb__Directory *directory = v->records.directory;
    uint32_t level = UINT32_MAX;
    for (size_t i = 0; directory && i < directory->n_nodes; i++)
        if (records_is_displaced(&v->records, v->cluster, directory->nodes[i])) {
            *ret_by = directory->nodes[i]->node;
            return 0;
        }
    for (size_t i = 0; i < v->cluster->storage_count; i++) {
        const Tercet__Pb__NodeInfoReply *r = v->cluster->reports[i];
        if (r == NULL) {
            *ret_by = v->cluster->storage[i];
            return 0;
        }
        if (level_of(r) < level) {
            level = level_of(r);
            *ret_by = r->node;
        }
    }
    return level;
}

/* ---- status */

/* `r` is NULL if the node is unreachable. */
static void print_node(const char *node, const char *addr, const Tercet__Pb__NodeInfoReply *r,
                       bool json) {
    const char *version = r && r->version[0] ? r->version : r ? "before 0.1.0" : "unreachable";
    if (!json) {
        printf("%-14s %-22s %-34s %6u\n", node, addr, version, r ? level_of(r) : 0);
        return;
    }
    emit_object(NULL);
    emit_text("address", addr);
    emit_bool("answers", r != NULL);
    emit_text("node", node);
    emit_text("version", r ? r->version : "");
    emit_uint("format_level", r ? level_of(r) : 0);
    emit_end();
}

static void print_nodes(const struct view *v, bool json) {
    const struct cluster *c = v->cluster;
    const Tercet__Pb__Directory *directory = v->records.directory;
    for (size_t i = 0; i < c->storage_count; i++)
        print_node(c->reports[i] ? c->reports[i]->node : "", c->storage[i], c->reports[i], json);
    for (size_t i = 0; directory && i < directory->n_nodes; i++)
        if (records_is_displaced(&v->records, c, directory->nodes[i]))
            print_node(directory->nodes[i]->node, directory->nodes[i]->addr, /* r= */ NULL, json);
}

static void print_next_step(const struct view *v) {
    const char *by = "";
    uint32_t active = v->records.format_level, all = lowest_readable_level(v, &by);
    printf("\nFormats up to level %u may be written. ", active);
    if (all == 0)
        printf("%s is unreachable, so it is unknown whether the format level can be raised.\n", by);
    else if (all > active)
        printf("Every node can read level %u. `tercet upgrade finalize` enables it; until then a "
               "rollback is possible.\n",
               all);
    else
        printf("No newer level is pending. A rollback to any version that reads this level is "
               "possible.\n");
}

static int print_status(const struct view *v, bool json) {
    if (json) {
        emit_object(NULL);
        emit_uint("format_level", v->records.format_level);
        emit_array("nodes");
    } else {
        printf("%-14s %-22s %-34s %6s\n", "NODE", "ADDRESS", "VERSION", "READS");
    }
    print_nodes(v, json);
    if (json) {
        emit_end();
        emit_end();
    } else {
        print_next_step(v);
    }
    return 0;
}

/* ---- finalize */

static int finalize_upgrade(struct view *v) {
    const char *by = "";
    uint32_t active = v->records.format_level, all = lowest_readable_level(v, &by);
    if (all == 0) {
        fprintf(stderr,
                "tercet upgrade: %s is unreachable, so the formats that it can read are unknown. "
                "Start it, or remove it with `tercet drain` if it is permanently lost\n",
                by);
        return 1;
    }
    if (all <= active) {
        printf("Nothing to do: level %u is in effect, and is the newest that %s can read.\n",
               active, by);
        return 0;
    }
    tc_err err = records_set_level(&v->records, all);
    if (err != TC_OK) {
        fprintf(stderr,
                "tercet upgrade: the new format level could not be written: %s; try again\n",
                tc_err_text(err));
        return 1;
    }
    printf("Formats up to level %u may be written from now on.\n", all);
    return 0;
}

static int run_on_cluster(const struct command_call *call) {
    struct view v;
    int code = 1;
    tc_err err = view_open(&v, call->cluster);
    if (err != TC_OK)
        fprintf(stderr, "tercet upgrade: cannot read the system tables: %s\n", tc_err_text(err));
    else
        code = strcmp(call->args[0], "finalize") == 0 ? finalize_upgrade(&v)
                                                      : print_status(&v, call->json);
    view_close(&v);
    return code;
}

/* ---- run */

static bool has_programs(const char *dir) {
    char path[LAYOUT_PATH_BYTES_MAX + 32];
    snprintf(path, sizeof path, "%s/tercet-storage", dir);
    if (access(path, X_OK) == 0)
        return true;
    fprintf(stderr, "tercet upgrade: there is no tercet-storage in %s\n", dir);
    return false;
}

static int upgrade_local_cluster(const char *data, const char *to,
                                 const struct upgrade_local_options *o) {
    struct layout l = {0};
    if (!local_open_locked(&l, data))
        return 1;
    if (to && !local_resolve(to, l.bin)) {
        fprintf(stderr, "tercet upgrade: there is no directory %s\n", to);
        return 2;
    }
    if (!has_programs(l.bin) || (o->back && !has_programs(o->back)))
        return 2;
    if (l.regions.count > 1)
        fprintf(stderr,
                "tercet upgrade: upgrading only %s; select each other region with --region\n",
                l.regions.names[l.region]);
    return upgrade_local(&l, o);
}

static int run_rolling_upgrade(const struct command_call *call) {
    struct upgrade_machines_options *m = &options.machines;
    if (m->directory == NULL && m->package == NULL)
        return upgrade_local_cluster(
            connect_options.data, options.to,
            &(struct upgrade_local_options){options.watch_s, options.back, options.only});
    m->watch_s = options.watch_s;
    m->back = options.back;
    m->only = options.only;
    if (m->directory && m->package && m->back)
        return upgrade_machines(m);
    return command_usage_error(call, "upgrading machines requires --machines DIR, --package "
                                     "NEW.deb and, for a rollback, --back OLD.deb");
}

/* ---- baseline and check */

static int run_baseline(const struct command_call *call) {
    return upgrade_print_baseline(call->cluster, options.watch_s);
}

static int run_check(const struct command_call *call) {
    struct upgrade_baseline baseline;
    if (options.baseline && !upgrade_baseline_parse(options.baseline, &baseline))
        return command_usage_error(
            call, "--baseline takes the output of `tercet upgrade baseline`, not '%s'",
            options.baseline);
    return upgrade_check(call->cluster, options.baseline ? &baseline : NULL);
}

static int run_upgrade(const struct command_call *call) {
    const char *verb = call->args[0];
    bool is_run = strcmp(verb, "run") == 0, is_finalize = strcmp(verb, "finalize") == 0;
    bool is_baseline = strcmp(verb, "baseline") == 0, is_check = strcmp(verb, "check") == 0;
    if (!is_run && !is_finalize && !is_baseline && !is_check && strcmp(verb, "status") != 0)
        return command_usage_error(call, "unknown subcommand '%s'", verb);
    if (!command_check_form(call, is_run ? COMMAND_SECOND_FORM : COMMAND_FIRST_FORM))
        return COMMAND_EXIT_USAGE;
    const char *misplaced = options.watch_s && !is_run && !is_baseline ? "--watch"
                            : options.baseline && !is_check            ? "--baseline"
                            : call->json && (is_baseline || is_check)  ? "--json"
                                                                       : NULL;
    if (misplaced)
        return command_usage_error(call, "%s does not apply to this form of the command",
                                   misplaced);
    if (options.watch_s == 0)
        options.watch_s = WATCH_S_DEFAULT;
    if (is_run)
        return run_rolling_upgrade(call);
    if (is_baseline || is_check)
        return connect_and_run(call, COMMAND_READS_CLUSTER, is_check ? run_check : run_baseline);
    return connect_and_run(call, is_finalize ? COMMAND_CHANGES_CLUSTER : COMMAND_READS_CLUSTER,
                           run_on_cluster);
}

static const struct command_option upgrade_option_table[] = {
    {"--only", .value = "NAMES", .text = &options.only, .form = COMMAND_SECOND_FORM,
     .help =
         "With run: upgrade only these comma-separated daemons or machines, such as "
         "storage-a,router or 10.0.0.1. Use this to try a version on part of the cluster first."},
    {"--watch", .value = "SECONDS", .number = &options.watch_s, .min = 1,
     .max = UPGRADE_WATCH_S_MAX, .form = COMMAND_BOTH_FORMS,
     .help = "With run or baseline: how long to watch the cluster before the upgrade and after "
             "each step. Default: 5."},
    {"--baseline", .value = "TEXT", .text = &options.baseline,
     .help = "With check: the output of `tercet upgrade baseline`."},
    {"--to", .value = "DIR", .text = &options.to, .form = COMMAND_SECOND_FORM,
     .help = "With run: directory of the new programs for a local cluster. Default: the directory "
             "of this program."},
    {"--back", .value = "PATH", .alias = "--rollback-to", .text = &options.back,
     .form = COMMAND_SECOND_FORM,
     .help =
         "With run: the old Debian package, or for a local cluster the directory of the old "
         "programs. Default for a local cluster: the directory that each daemon was started from."},
    {"--machines", .value = "DIR", .text = &options.machines.directory, .form = COMMAND_SECOND_FORM,
     .help = "With run: the directory that `tercet init` wrote. Each machine is reached as root "
             "over ssh."},
    {"--package", .value = "FILE", .text = &options.machines.package, .form = COMMAND_SECOND_FORM,
     .help = "With run: the new Debian package."},
    {"--ssh", .value = "COMMAND", .text = &options.machines.ssh, .fallback = "ssh",
     .form = COMMAND_SECOND_FORM, .help = "With run: the ssh command, such as 'ssh -i KEY'."},
    {"--ssh-timeout", .value = "SECONDS", .number = &options.machines.ssh_timeout_s, .min = 1,
     .max = 86400, .fallback = "600", .form = COMMAND_SECOND_FORM,
     .help = "With run: time limit for installing and restarting one machine."},
    {0},
};

const struct command upgrade_command = {
    .name = "upgrade",
    .summary = "Upgrade the cluster without downtime, and finalize the upgrade.",
    .usage = "upgrade status [options]\n"
             "upgrade run [--to DIR] [--back DIR] [--data DIR]\n"
             "upgrade run --machines DIR --package NEW.deb --back OLD.deb\n"
             "upgrade baseline [--watch SECONDS] [options]\n"
             "upgrade check [--baseline TEXT] [options]\n"
             "upgrade finalize [options]",
    .description =
        "Upgrade a local cluster, or the machines that `tercet init` set up, while the cluster "
        "keeps serving.\n"
        "\n"
        "  status\tShow the version of each storage node, and the format level that is in effect.\n"
        "  run\tUpgrade one daemon or machine at a time, and watch the cluster after each. If "
        "requests fail, or the canaries see slow responses or wrong data, roll everything back.\n"
        "  baseline\tFor a script that replaces the daemons itself: wait until the cluster is "
        "healthy, measure its errors and latency, and print them for check.\n"
        "  check\tWait up to two minutes until the cluster is healthy. With --baseline, also watch "
        "it, and fail if run would roll back.\n"
        "  finalize\tAllow the newest formats to be written. After this, the cluster cannot be "
        "rolled back to a version that does not read them.",
    .exit_status = "  0\tSuccess.\n"
                   "  1\tThe command failed, the cluster did not pass the check, or the upgrade "
                   "was rolled back.",
    .options = upgrade_option_table,
    .args_min = 1,
    .args_max = 1,
    .access = COMMAND_CONNECTS_ITSELF,
    .run = run_upgrade,
};
