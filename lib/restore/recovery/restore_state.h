/* The progress of a restore, saved so that an interrupted restore can resume. The progress file is
 * in the target directory. A storage node refuses to open the directory while that file exists.
 *
 * Only one thread may use the state, which takes a few words of memory per group. Functions return
 * false if file I/O fails. */
#ifndef TC_RESTORE_RECOVERY_RESTORE_STATE_H
#define TC_RESTORE_RECOVERY_RESTORE_STATE_H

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
    uint64_t newest_ms; /* time of the newest archived write */
};

struct restore_state {
    char dir[TC_FS_PATH_MAX]; /* holds the progress file and scratch files */
    char archive[RESTORE_ARCHIVE_BYTES];
    uint64_t at_ms;          /* the restore point; 0 if no restore has begun */
    bool is_rewinding;       /* the archive is being rewound, so the restore point is final */
    struct tc_map groups;    /* group_id -> struct restore_done */
    struct restore_done sum; /* totals over all groups; newest_ms is the maximum */
    FILE *file;

    /* The caller sets these, and calls restore_state_save. */
    uint64_t verdict; /* an enum restore_verdict, for the logs from which the groups were loaded */
    uint64_t undo_id; /* of the history that the restore discards; 0: none is kept */
    uint64_t part, part_count;
    uint64_t session_id; /* see restore_parts.h */
};

/* Load the progress that an earlier run left in the directory, if there is any. */
bool restore_state_open(const char *directory, struct restore_state *ret);
/* Begin a new restore, deleting everything that an earlier run wrote. */
bool restore_state_begin(struct restore_state *s, const char *directory, const char *archive,
                         uint64_t at_ms);
bool restore_state_add(struct restore_state *s, uint64_t group_id, const struct restore_done *d);
bool restore_state_save(const struct restore_state *s);
bool restore_state_end(struct restore_state *s);
/* Remove the progress files, so that a storage node may open the directory. */
bool restore_state_finish(struct restore_state *s, const char *directory);
void restore_state_close(struct restore_state *s);

/* Durably save the first entries of a group's new timeline. */
bool restore_state_save_timeline(const struct restore_state *s, uint64_t group_id,
                                 struct tc_slice object);
/* Append the saved entries to ret_object. Errors: TC_ENOTFOUND (none were saved), TC_EIO */
TC_MUST_USE tc_err restore_state_load_timeline(const struct restore_state *s, uint64_t group_id,
                                               struct tc_buf *ret_object);

#endif
