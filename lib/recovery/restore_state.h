/* restore_state: how far a restore is, so that a stopped one goes on where it was. Lies in the
 * folder that is restored into, and is the reason why no storage node opens that before the end.
 *
 * Threads: one. Memory: a few words a group.
 */
#ifndef TC_RECOVERY_RESTORE_STATE_H
#define TC_RECOVERY_RESTORE_STATE_H

#include "base/buf.h"
#include "base/err.h"
#include "base/map.h"
#include "env/fs.h"

#include <stdio.h>

enum {
    RESTORE_ARCHIVE_BYTES = 1024,
};

struct restore_done {
    uint64_t items;
    uint64_t bytes;
    uint64_t newest_ms; /* write in the archive */
};

struct restore_state {
    char dir[TC_FS_PATH_MAX]; /* of the state itself, and for scratch files */
    char archive[RESTORE_ARCHIVE_BYTES];
    uint64_t at_ms;          /* 0: nothing has begun */
    bool ends;               /* the archive follows: there is no way back to another moment */
    struct tc_map groups;    /* group_id -> struct restore_done */
    struct restore_done sum; /* and the newest of all */
    FILE *file;
};

/* What an earlier run left in folder, or nothing; makes the folder. False: it cannot be read. */
bool restore_state_open(const char *folder, struct restore_state *ret);
/* Begin: of what was there before nothing is left, but for the state's folder itself. */
bool restore_state_begin(struct restore_state *s, const char *folder, const char *archive,
                         uint64_t at_ms);
bool restore_state_add(struct restore_state *s, uint64_t group_id, const struct restore_done *d);
bool restore_state_end(struct restore_state *s);
/* It is done: storage nodes may open the folder. */
bool restore_state_finish(struct restore_state *s, const char *folder);
void restore_state_close(struct restore_state *s);

/* The entries with which a group goes on, durable when true; load appends them, if there are any.
 */
bool restore_state_save_line(const struct restore_state *s, uint64_t group_id,
                             struct tc_slice object);
bool restore_state_load_line(const struct restore_state *s, uint64_t group_id,
                             struct tc_buf *ret_object);

#endif
