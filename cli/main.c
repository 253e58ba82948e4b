#include "commands.h"

#include "core/entry/entry.h"
#include "daemon/process_metrics.h"
#include "engine/btree/format.h"
#include "engine/wal/format.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static const struct {
    const char *name;
    int (*run)(int argc, char **argv);
    const char *text;
} commands[] = {
    {"local", ctl_local, "a whole cluster on this machine: up, down, ps, start, stop"},
    {"init", ctl_init, "certificates and configuration for a cluster of several machines"},
    {"install", ctl_install, "put the files of `tercet init` into /etc/tercet on this machine"},
    {"certificates", ctl_certificates, "renew certificates, or rotate their authority"},
    {"status", ctl_status, "whether the cluster is healthy, and what to do next if it is not"},
    {"availability", ctl_availability, "the share of successful requests by table and day"},
    {"nodes", ctl_nodes, "the storage nodes: zone, replicas, leaders, log, free space"},
    {"tables", ctl_tables, "tables and their indexes: status, partitions, size, backfill"},
    {"top", ctl_top, "tables and nodes by load, again and again"},
    {"hot", ctl_hot,
     "partitions near their limit, the keys they are asked for, and why they split or not"},
    {"transactions", ctl_transactions, "items that are locked by transactions, and since when"},
    {"partitions", ctl_partitions,
     "every replica of every group: role, log positions, items, state"},
    {"heal", ctl_heal, "groups without three storage replicas: what goes on, how far, how long"},
    {"drain", ctl_drain, "empty a storage node before it is taken away; --cancel takes it back"},
    {"split", ctl_split, "split one group into two"},
    {"merge", ctl_merge, "make one group of two neighbours"},
    {"orders", ctl_orders, "splits and merges under way: step, since when, what they wait for"},
    {"move", ctl_move, "move one group's replica from one storage node to another"},
    {"transfer", ctl_transfer, "hand a group's leadership to another of its replicas"},
    {"recover", ctl_recover, "go on with what is left when a quorum of disks is lost for good"},
    {"restore", ctl_restore, "all disks are lost: the whole cluster comes back from its archive"},
    {"upgrade", ctl_upgrade, "replace a version by another without a stop; status, finalize"},
    {"scrub", ctl_scrub, "compare all copies with each other and with the archive, now"},
    {"export", ctl_export, "a table into files, as DynamoDB's exports are, in a folder or bucket"},
    {"import", ctl_import, "files into a table: DynamoDB JSON or CSV, also compressed"},
    {"archive", ctl_archive,
     "what the archive holds of each table, and since when it can be restored"},
    {"bench", ctl_bench, "load a table and measure what is served, by the workloads of YCSB"},
    {"health", ctl_health, "whether this machine's daemons are ready, or why not; for containers"},
};

enum {
    COMMANDS = sizeof commands / sizeof commands[0]
};

static void usage(FILE *out) {
    fprintf(out,
            "tercet: run and look after a Tercet cluster\n\nusage: tercet COMMAND [options]\n\n");
    for (size_t i = 0; i < COMMANDS; i++)
        fprintf(out, "  %-12s %s\n", commands[i].name, commands[i].text);
    fprintf(out, "\n`tercet COMMAND --help` tells more, `tercet --version` what this is. A first "
                 "cluster: tercet local up\n");
}

bool ctl_help_asked(int argc, char **argv) {
    for (int i = 0; i < argc; i++)
        if (strcmp(argv[i], "--help") == 0 || strcmp(argv[i], "-h") == 0)
            return true;
    return false;
}

bool ctl_flag(int *argc, char **argv, const char *name) {
    int kept = 0;
    for (int i = 0; i < *argc; i++)
        if (strcmp(argv[i], name) != 0)
            argv[kept++] = argv[i];
    bool there = kept < *argc;
    *argc = kept;
    return there;
}

uint64_t ctl_group_id(const char *text) {
    char *end;
    uint64_t group_id = strtoull(text, &end, 10);
    return *end || end == text || text[0] == '-' ? 0 : group_id;
}

int ctl_option(int argc, char **argv, int *i, const char *name, const char **ret_value) {
    size_t len = strlen(name);
    if (strncmp(argv[*i], name, len) != 0)
        return 0;
    if (argv[*i][len] == '=') {
        *ret_value = argv[*i] + len + 1;
        return 1;
    }
    if (argv[*i][len] != '\0')
        return 0;
    if (*i + 1 >= argc) {
        fprintf(stderr, "tercet: %s needs a value\n", name);
        exit(2);
    }
    *ret_value = argv[++*i];
    return 1;
}

static int version(void) {
    printf("tercet %s\nformats it writes: log %d, B-tree %u, entries %d\n", daemon_version(),
           WAL_FORMAT_VERSION, BTREE_SUPER_VERSION, ENTRY_VERSION_ANSWER);
    return 0;
}

int main(int argc, char **argv) {
    if (argc < 2 || strcmp(argv[1], "--help") == 0 || strcmp(argv[1], "help") == 0) {
        usage(argc < 2 ? stderr : stdout);
        return argc < 2 ? 2 : 0;
    }
    if (strcmp(argv[1], "--version") == 0)
        return version();
    for (size_t i = 0; i < COMMANDS; i++)
        if (strcmp(argv[1], commands[i].name) == 0)
            return commands[i].run(argc - 2, argv + 2);
    fprintf(stderr, "tercet: no command '%s'; `tercet --help` lists them\n", argv[1]);
    return 2;
}
