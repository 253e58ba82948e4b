#include "sim/suite/tool/probes.h"

#include "base/probe.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

enum {
    PROBES_MAX = 512,
};

struct record {
    uint64_t count;
    char name[96];
};

static struct record sums[PROBES_MAX];
static size_t sum_count;

/* A few hundred seeds must reach these probes. A missed one is a gap in the workload. */
static const char *const required[] = {
    "lsm: a merge combines runs",
    "lsm: a merge rewrites the base",
    "index: rows reached an index twice",
    "index: a row arrived after a newer one",
    "index: an answer waited for what made its rows old",
    "index: rows were refused and will leave again",
    "index: a term or a schema ended while rows were on their way",
    "index: a write changed an outbox row while its rows were on their way",
    "index: an outbox row names an index that is no more",
    "index: a leader found rows that are pending since another one",
    "index: the outbox waited for the mark of a backfill",
    "index: a backfill goes on where another leader or group stopped",
    "index: a start found rows that are pending in its checkpoint",
    "index: a child of a split has rows that are pending",
    "storage: an acknowledgment returns on its sender's stream",
    NULL,
};

static const char *const required_of_regions[] = {
    "regions: a replica joins",
    "regions: a replica is deleted",
    "regions: a replica is disassociated",
    "regions: a member is removed by force",
    "regions: an index is added or dropped",
    "regions: a region is away for 30 hours",
    "global: a link finds its log trimmed",
    "regions: a disaster overlaps a departure",
    "regions: a region is restored",
    "regions: a region recovers from a lost quorum",
    "regions: a region recovers without its archive",
    "regions: two events overlap",
    "regions: a fault is aimed at a step of a change",
    "regions: a read finds that TTL deleted an item",
    "regions: a stream record is checked",
    NULL,
};

static const char *const required_of_lifetime[] = {
    "lifetime: the format level is raised",
    "lifetime: a transaction writes 100 items with 25 indexes",
    "lifetime: an item has exactly 400 KB",
    "lifetime: the items of one partition key are in several partitions",
    "trigger: a record arrives again",
    "trigger: a webhook fails a part of a batch",
    "trigger: Kinesis throttles a record",
    "trigger: a request is too large",
    "trigger: a dropped batch is reported",
    "encryption: a cluster with plain items migrates",
    "encryption: the migration of the archive is interrupted",
    "encryption: the data keys are rotated",
    "encryption: the root key is replaced",
    "encryption: the disks are searched for plain items",
    "store: a start resumes a migration to encryption",
    "store: a start resumes a key rotation",
    "store: an old key generation is dropped",
    "store: a large write waits for its table's window",
    NULL,
};

static void write_one(void *user, const struct tc_probe *p) {
    const int *fd = user;
    struct record r = {.count = p->count};
    snprintf(r.name, sizeof r.name, "%s", p->name);
    if (write(*fd, &r, sizeof r) != (ssize_t)sizeof r)
        _exit(1);
}

void probes_write(int fd) {
    tc_probe_each(write_one, &fd);
}

static void add_count(const char *name, uint64_t count) {
    size_t at = 0;
    while (at < sum_count && strcmp(sums[at].name, name) != 0)
        at++;
    if (at == PROBES_MAX)
        return;
    if (at == sum_count)
        snprintf(sums[sum_count++].name, sizeof sums[0].name, "%s", name);
    sums[at].count += count;
}

void probes_read(int fd) {
    struct record r;
    for (size_t got = 0;;) {
        ssize_t n = read(fd, (char *)&r + got, sizeof r - got);
        if (n <= 0)
            return;
        got += (size_t)n;
        if (got < sizeof r)
            continue;
        r.name[sizeof r.name - 1] = 0;
        add_count(r.name, r.count);
        got = 0;
    }
}

bool probes_report(enum suite_scenario scenario) {
    const char *const *names = scenario == SCENARIO_GLOBAL     ? required_of_regions
                               : scenario == SCENARIO_LIFETIME ? required_of_lifetime
                                                               : required;
    bool all = true;
    for (size_t i = 0; names[i]; i++)
        add_count(names[i], 0);
    for (size_t i = 0; i < sum_count; i++) {
        printf("  probe %10" PRIu64 "  %s%s\n", sums[i].count, sums[i].name,
               sums[i].count ? "" : "  NOT REACHED");
        all = all && sums[i].count > 0;
    }
    return all;
}
