/* local: what the files of `tercet local` share. */
#ifndef TC_CLI_LOCAL_LOCAL_H
#define TC_CLI_LOCAL_LOCAL_H

#include "layout.h"

#include <stdbool.h>

enum {
    DRAIN_TIMEOUT_MS = 10000,
};

/* The folder without links and dots. False: it is not there, or its path is too long. */
bool local_resolve(const char *path, char ret[LAYOUT_PATH_BYTES_MAX]);
/* Like mkdir -p. */
bool local_make_dirs(const char *path);
/* The cluster that is there (data NULL: in the usual place), kept from other commands until this
 * process ends. False: why not was told. */
bool local_hold(struct layout *l, const char *data);
/* The same; where there is none, a new one with these options of `local up` (NULL: its defaults),
 * which also change one that stands still. */
bool local_hold_or_make(struct layout *l, const char *data, const char *port, const char *archive);

/* local_up.c: start every daemon that does not run and wait until the cluster answers. Exit status.
 * fresh: delete its data first. */
int local_up(const struct layout *l, bool fresh);
/* The folders and cluster.conf. */
bool local_prepare(const struct layout *l);
/* Those of `daemons` that do not run. Exit status. */
int local_start(const struct layout *l, const struct layout_daemon *daemons, size_t count);

/* local_stop.c: exit status; 0: nothing runs any more. */
int local_stop_all(const struct layout *l);
/* The earlier a daemon's stage, the earlier it is stopped; those of stage 0 are on no request's
 * path. */
int local_stop_stage(const struct layout_daemon *d);
/* Stop whatever runs here and delete all that a cluster made; nothing else in the folder. */
bool local_begin_anew(const struct layout *l);
/* Like rm -rf. */
void local_remove_tree(const char *path);

/* local_foreground.c: for containers and service managers. Call begin before anything is started:
 * from then on a request to end waits until it is looked at. */
void local_foreground_begin(void);
/* SIGTERM or SIGINT has come. */
bool local_foreground_ends(void);
/* Stay until then, start daemons that end by themselves again, and stop all. Exit status. */
int local_foreground_run(const struct layout *l);
/* The process that runs this cluster in the foreground; 0: none does. */
long local_foreground_pid(const struct layout *l);

#endif
