/* `tercet upgrade`: which versions run, which formats they write, and replacing one by another. */
#include "upgrade.h"

#include "admin/cluster.h"
#include "cli/commands.h"
#include "engine/system/system.h"
#include "admin/groups.h"
#include "cli/common/json.h"
#include "cli/local/local.h"
#include "admin/records.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static const char usage[] =
    "usage: tercet upgrade status [options]     versions of the storage nodes; which formats are "
    "written\n"
    "       tercet upgrade run [--to DIR] [--data DIR]                  a local cluster\n"
    "       tercet upgrade run --machines FOLDER --package NEW.deb --back OLD.deb\n"
    "       tercet upgrade finalize [options]   let the newest formats be written; there is no way "
    "back\n"
    "                                           to a version that does not read them\n"
    "\n"
    "  run replaces one daemon after the other, or one machine after the other, while the cluster\n"
    "  serves. Requests that fail, canaries that wait or read wrong data: all get their old "
    "version "
    "back.\n"
    "\n"
    "  --only NAMES      only these, e.g. storage-a,router or 10.0.0.1: a first one to look at for "
    "a day\n"
    "  --watch SECONDS   for each (default 5)\n"
    "  --to DIR          the new programs (default: those beside this one)\n"
    "  --back DIR        the old ones (default: where each daemon's program is)\n"
    "  --machines FOLDER that `tercet init` wrote; each machine is reached as root, by ssh\n"
    "  --package FILE    the new Debian package; --back is the old one\n"
    "  --ssh COMMAND     e.g. 'ssh -i KEY'\n"
    "  --ssh-timeout SECONDS   for installing and restarting one machine (default 600)\n"
    "\n";

struct upgrade {
    struct cluster cluster;
    struct groups groups;
    struct records records;
};

static uint32_t level_of(const Tercet__Pb__NodeInfoReply *r) {
    return r->format_level ? r->format_level : 1;
}

/* The lowest level that a node reads; 0: one does not answer, so it is not known. */
static uint32_t readable(const struct upgrade *u, const char **ret_by) {
    uint32_t level = UINT32_MAX;
    for (size_t i = 0; i < u->cluster.storage_count; i++) {
        const Tercet__Pb__NodeInfoReply *r = u->cluster.reports[i];
        if (r == NULL) {
            *ret_by = u->cluster.storage[i];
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

static void print_node(const struct upgrade *u, size_t i) {
    const Tercet__Pb__NodeInfoReply *r = u->cluster.reports[i];
    const char *version = r && r->version[0] ? r->version : r ? "before 0.1.0" : "no answer";
    if (u->cluster.json) {
        printf("%s\n {\"address\":", i ? "," : "");
        json_text(u->cluster.storage[i]);
        printf(",\"answers\":%s,\"node\":", r ? "true" : "false");
        json_text(r ? r->node : "");
        printf(",\"version\":");
        json_text(r ? r->version : "");
        printf(",\"format_level\":%u}", r ? level_of(r) : 0);
    } else {
        printf("%-14s %-22s %-20s %6u\n", r ? r->node : "", u->cluster.storage[i], version,
               r ? level_of(r) : 0);
    }
}

static void report_next(const struct upgrade *u) {
    const char *by = "";
    uint32_t in_force = u->records.format_level, all = readable(u, &by);
    printf("\nFormats up to level %u may be written. ", in_force);
    if (all == 0)
        printf("%s does not answer: whether more can be is not known.\n", by);
    else if (all > in_force)
        printf("Every node reads level %u: `tercet upgrade finalize` lets it be written; until "
               "then going back is possible.\n",
               all);
    else
        printf("No newer ones wait: going back to every version that reads this level is "
               "possible.\n");
}

static int status(const struct upgrade *u) {
    if (u->cluster.json)
        printf("{\"format_level\":%u,\"nodes\":[", u->records.format_level);
    else
        printf("%-14s %-22s %-20s %6s\n", "NODE", "ADDRESS", "VERSION", "READS");
    for (size_t i = 0; i < u->cluster.storage_count; i++)
        print_node(u, i);
    if (u->cluster.json)
        printf("]}\n");
    else
        report_next(u);
    return 0;
}

/* ---- finalize */

static int finalize(struct upgrade *u) {
    const char *by = "";
    uint32_t in_force = u->records.format_level, all = readable(u, &by);
    if (all == 0) {
        fprintf(stderr,
                "tercet upgrade: %s does not answer, and what it reads is not known: start it, or "
                "`tercet drain` it if it is gone for good\n",
                by);
        return 1;
    }
    if (all <= in_force) {
        printf("Nothing to do: level %u is written, and %s reads no newer one.\n", in_force, by);
        return 0;
    }
    tc_err err = records_set_level(&u->records, all);
    if (err != TC_OK) {
        fprintf(stderr, "tercet upgrade: the level could not be written: %s; try again\n",
                tc_err_text(err));
        return 1;
    }
    printf("Formats up to level %u may be written from now on.\n", all);
    return 0;
}

static int with_cluster(int argc, char **argv, bool changes) {
    struct upgrade u = {0};
    if (!(changes ? cluster_open_to_change(&u.cluster, &argc, argv)
                  : cluster_open(&u.cluster, &argc, argv)))
        return 1;
    int code = 1;
    if (argc > 0) {
        fprintf(stderr, "tercet upgrade: no option '%s'\n\n%s%s", argv[0], usage, cluster_help);
        code = 2;
    } else {
        cluster_ask(&u.cluster);
        groups_of(&u.cluster, &u.groups);
        tc_err err = records_open(&u.records, &u.cluster, &u.groups);
        if (err != TC_OK)
            fprintf(stderr, "tercet upgrade: the cluster's records cannot be read: %s\n",
                    tc_err_text(err));
        else
            code = changes ? finalize(&u) : status(&u);
        records_close(&u.records);
        groups_free(&u.groups);
    }
    cluster_close(&u.cluster);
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

static int run_local(const char *data, const char *to, const struct upgrade_local_order *o) {
    struct layout l = {0};
    if (!local_hold(&l, data))
        return 1;
    if (to && !local_resolve(to, l.bin)) {
        fprintf(stderr, "tercet upgrade: there is no folder %s\n", to);
        return 2;
    }
    if (!has_programs(l.bin) || (o->back && !has_programs(o->back)))
        return 2;
    return upgrade_local(&l, o);
}

/* 0: the value is invalid, which was reported. */
static uint64_t parse_seconds(const char *option, const char *text, unsigned long max) {
    char *end;
    unsigned long seconds = strtoul(text, &end, 10);
    if (*end == '\0' && seconds >= 1 && seconds <= max)
        return seconds;
    fprintf(stderr, "tercet upgrade run: %s takes seconds from 1 to %lu\n", option, max);
    return 0;
}

static int run(int argc, char **argv) {
    const char *to = NULL, *watch = "5", *data = NULL, *back = NULL, *only = NULL;
    const char *ssh_timeout = "600";
    struct upgrade_machines_order m = {.ssh = "ssh"};
    for (int i = 0; i < argc; i++)
        if (!ctl_option(argc, argv, &i, "--to", &to) &&
            !ctl_option(argc, argv, &i, "--back", &back) &&
            !ctl_option(argc, argv, &i, "--only", &only) &&
            !ctl_option(argc, argv, &i, "--watch", &watch) &&
            !ctl_option(argc, argv, &i, "--data", &data) &&
            !ctl_option(argc, argv, &i, "--machines", &m.folder) &&
            !ctl_option(argc, argv, &i, "--package", &m.package) &&
            !ctl_option(argc, argv, &i, "--ssh-timeout", &ssh_timeout) &&
            !ctl_option(argc, argv, &i, "--ssh", &m.ssh)) {
            fprintf(stderr, "tercet upgrade run: no option '%s'\n\n%s", argv[i], usage);
            return 2;
        }
    uint64_t watch_s = parse_seconds("--watch", watch, 3600);
    m.ssh_timeout_s = parse_seconds("--ssh-timeout", ssh_timeout, 86400);
    if (watch_s == 0 || m.ssh_timeout_s == 0)
        return 2;
    if (m.folder == NULL && m.package == NULL)
        return run_local(data, to, &(struct upgrade_local_order){watch_s, back, only});
    m.watch_s = watch_s;
    m.back = back;
    m.only = only;
    if (m.folder && m.package && back)
        return upgrade_machines(&m);
    fprintf(stderr, "tercet upgrade run: machines need --machines FOLDER, --package NEW.deb and "
                    "--back OLD.deb: without it there is no way back\n");
    return 2;
}

int ctl_upgrade(int argc, char **argv) {
    if (argc < 1 || ctl_help_asked(argc, argv)) {
        fprintf(argc < 1 ? stderr : stdout, "%s%s", usage, cluster_help);
        return argc < 1 ? 2 : 0;
    }
    if (strcmp(argv[0], "run") == 0)
        return run(argc - 1, argv + 1);
    if (strcmp(argv[0], "status") == 0 || strcmp(argv[0], "finalize") == 0)
        return with_cluster(argc - 1, argv + 1, argv[0][0] == 'f');
    fprintf(stderr, "tercet upgrade: no command '%s'\n\n%s", argv[0], usage);
    return 2;
}
