/* upgrade: what the files of `tercet upgrade` share. */
#ifndef TC_CLI_UPGRADE_UPGRADE_H
#define TC_CLI_UPGRADE_UPGRADE_H

#include "cli/local/layout.h"

enum {
    UPGRADE_REASON_BYTES = 320,
};

struct upgrade_figures {
    double requests; /* that routers answered */
    double failed;   /* of those, with a fault of the service */
    double probes;   /* of canaries */
    double probes_failed;
    double contradictions; /* reads that contradict an acknowledged write */
    double answer_s;       /* of successful probes, together */
    double answers;
};

/* ---- upgrade_run.c: replace one part of a cluster after the other, watch, go back when it is
 * worse
 */

enum upgrade_state {
    UPGRADE_WHOLE,   /* every daemon is ready, every group has its copies */
    UPGRADE_NOT_YET, /* ret_why: what is missing */
    UPGRADE_LOST,    /* and it will not come: what was replaced last has ended */
};

/* What is upgraded: the daemons of a local cluster, or machines. */
struct upgrade_target {
    void *user;
    size_t count;         /* of parts, in the order in which they are replaced */
    size_t figures_count; /* of sources of figures */
    uint64_t look_ms;     /* between two looks while waiting */
    const char *(*name)(void *user, size_t part);
    /* Stop what runs there and start the new programs, or the old ones again. */
    bool (*replace)(void *user, size_t part, bool back, char ret_why[UPGRADE_REASON_BYTES]);
    /* latest: the part replaced last, or SIZE_MAX. figures: one for each source; or NULL. */
    enum upgrade_state (*look)(void *user, size_t latest, struct upgrade_figures *figures,
                               char ret_why[UPGRADE_REASON_BYTES]);
};

/* Exit status. */
int upgrade_run(const struct upgrade_target *t, uint64_t watch_s);

/* ---- upgrade_local.c: a local cluster gets the programs of l->bin. Exit status. */
struct upgrade_local_order {
    uint64_t watch_s; /* each daemon, once it is replaced */
    const char *back; /* folder of the old programs; NULL: where each daemon's own one is */
    const char *only; /* names or kinds of daemons, apart by commas; NULL: all */
};
int upgrade_local(const struct layout *l, const struct upgrade_local_order *o);

/* ---- upgrade_machines.c: the machines of `tercet init` get a package. Exit status. */
struct upgrade_machines_order {
    uint64_t watch_s;
    const char *folder; /* that `tercet init` wrote */
    const char *package, *back;
    const char *ssh; /* command that gets root@HOST and what to run there */
    uint64_t ssh_timeout_s;
    const char *only; /* hosts, apart by commas; NULL: all */
};
int upgrade_machines(const struct upgrade_machines_order *o);

/* Whether name is one of a list apart by commas; in no list are all. */
bool upgrade_meant(const char *list, const char *name);
/* Whether these metrics say that every group led there has its copies; true without such a line. */
bool upgrade_copies_whole(const char *metrics);

/* ---- upgrade_watch.c: whether a cluster serves worse than it did */

/* Add what one daemon's /metrics says. */
void upgrade_figures_add(struct upgrade_figures *f, const char *metrics);
/* What passed between two looks at one daemon; one that began anew counts from zero. */
struct upgrade_figures upgrade_figures_since(const struct upgrade_figures *before,
                                             const struct upgrade_figures *now);
/* Compare what passed in two spans of time. True: worse, and ret_why says in what. */
bool upgrade_worse(const struct upgrade_figures *before, const struct upgrade_figures *now,
                   char ret_why[UPGRADE_REASON_BYTES]);

#endif
