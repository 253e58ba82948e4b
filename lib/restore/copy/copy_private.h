/* State and functions that the files of restore/copy share. */
#ifndef TC_RESTORE_COPY_COPY_PRIVATE_H
#define TC_RESTORE_COPY_COPY_PRIVATE_H

#include "base/map.h"
#include "engine/archive/positions.h"
#include "engine/archive/tails.h"
#include "restore/copy/copy.h"

#define COPY_IDENTITY_PREFIX "identity/"
#define COPY_DAYS_PREFIX     "availability/days/"

struct copy_view {
    struct objstore store;
    struct objstore *inner;
    char prefix[OBJSTORE_KEY_BYTES_MAX + 1]; /* of the staged objects */
};

/* One attempt to copy a restore point. A set of keys maps each key to the pass. */
struct copy_pass {
    struct archive_copy *copy;
    struct objstore *source; /* copy->source, or `view` */
    struct copy_view view;
    char id[17]; /* names its staged objects */
    struct archive_positions positions;
    struct archive_tails *tails; /* of the source */
    struct tc_map present;       /* the target's keys under the prefix that was listed last */
    struct tc_map needed;        /* the keys that pruning keeps */
    struct tc_map copied;        /* the ids of the groups that have a manifest in the source */
    struct tc_map absent;        /* the ids of the others that pruning keeps */
    struct tc_map ancestors;     /* the ids of the ended groups that the restore point needs */
    struct tc_map listed;        /* the catalog's group ids and plan keys, read on demand */
    struct tc_map plans;         /* the keys of the plans that were handled */
    struct tc_buf object;        /* the one that was read last */
    uint64_t previous_ms;        /* the target's restore point; 0: none */
    bool lacks_point; /* a defect affects the new restore point, and not only older history */
    bool has_listed_all;
    bool has_damaged_backup; /* whose record may name any plan */
    bool has_committed;
    uint64_t groups_done;
    uint64_t group_count;
};

/* ---- objects.c: single objects. A defect of the source is recorded, and is not an error. */

/* Return `err`. If it is the first error, describe it in c->why as a failure of the store `o`. */
TC_MUST_USE tc_err copy__check(struct archive_copy *c, struct objstore *o, tc_err err);
/* The same, for an error with its own text. */
TC_MUST_USE tc_err copy__fail(struct archive_copy *c, tc_err err, const char *why);
/* Take the result of reading `what` from the source. Record absence or damage as a defect. */
TC_MUST_USE tc_err copy__note_read(struct copy_pass *p, const char *what, tc_err err);
/* Report progress, and return false if the run must end. */
bool copy__may_continue(const struct copy_pass *p);
/* Verify `object`, which was read from `o`, if no other object lists its checksum.
 *   Errors   those of objstore_get */
TC_MUST_USE tc_err copy__verify(struct objstore *o, const char *key, struct tc_slice object);
/* Read an object into p->object, and verify it. `crc` is its listed checksum, or NULL.
 *   Errors   those of objstore_get */
TC_MUST_USE tc_err copy__read(struct copy_pass *p, struct objstore *o, const char *key,
                              const uint32_t *crc);
/* Store an object in place of any other with its key. */
TC_MUST_USE tc_err copy__overwrite(struct objstore *o, const char *key, struct tc_slice bytes);
/* List the target. The following functions take only keys under the last such prefix. */
TC_MUST_USE tc_err copy__list(struct copy_pass *p, const char *prefix);
/* Protect the key from pruning, and report whether the target has the object. */
TC_MUST_USE tc_err copy__has(struct copy_pass *p, const char *key, const uint32_t *crc,
                             bool *ret_has);
/* Store p->object in the target. */
TC_MUST_USE tc_err copy__store(struct copy_pass *p, const char *key);
/* Copy the object unless the target has it. */
TC_MUST_USE tc_err copy__object(struct copy_pass *p, const char *key, const uint32_t *crc);
/* The same, for an object that must not appear before the commit. */
TC_MUST_USE tc_err copy__staged_object(struct copy_pass *p, const char *key);

/* ---- view.c */

/* Return `o`, or a store in `v` if `o` is a copy with committed objects that are still staged.
 * That store includes those objects. It has only get and list, and `o` describes their
 * errors. */
TC_MUST_USE tc_err copy__open_view(struct copy_view *v, struct objstore *o,
                                   struct objstore **ret_store);

/* ---- claim.c */

bool copy__source_has_ring(const struct archive_copy *c);
/* Call this between reading from the source and writing the result to the target.
 *   Errors   TC_EEXISTS  the target is plain, but what was read may have been decrypted */
TC_MUST_USE tc_err copy__check_encryption(struct archive_copy *c);
/* Mark an empty target as a copy of the source, and give it the source's key ring.
 *   Errors   TC_EEXISTS  it is something else */
TC_MUST_USE tc_err copy__claim(struct copy_pass *p);

/* ---- groups.c */

/* Copy what each manifest lists, stage the manifests, and compare them with the restore point. */
TC_MUST_USE tc_err copy__groups(struct copy_pass *p);
/* Copy the restore plans of backups, and what they list. */
TC_MUST_USE tc_err copy__plans(struct copy_pass *p);
/* The same for one plan, which only the target may still have. */
TC_MUST_USE tc_err copy__plan(struct copy_pass *p, const char *key);
/* Compare the target with the restore point, after the commit. */
TC_MUST_USE tc_err copy__confirm(struct copy_pass *p);

/* ---- catalog.c */

/* After the commit, protect every backup in the target's catalog from pruning, and record a defect
 * for each one that the target lacks. */
TC_MUST_USE tc_err copy__check_catalog(struct copy_pass *p);
/* Return true if the source's catalog is readable, and a restore would not load the group. Nodes
 * report the position of a split, merged or deleted group until they have removed it. */
bool copy__is_retired(struct copy_pass *p, uint64_t group_id);
/* Return true if the source's catalog is readable, and none of its backups has this plan. */
bool copy__is_unused_plan(struct copy_pass *p, const char *key);

/* ---- prune.c */

/* Delete what a pass without defects has not needed. */
TC_MUST_USE tc_err copy__prune(struct copy_pass *p);

/* ---- commit.c: these return the errors of the target undescribed. */

/* Get the prefix of the staged objects that are committed. Errors   TC_ENOTFOUND  there are none */
TC_MUST_USE tc_err copy__find_committed(struct objstore *o,
                                        char ret_prefix[OBJSTORE_KEY_BYTES_MAX + 1]);
/* Take over the target from any other pass, and delete what that pass has staged. */
TC_MUST_USE tc_err copy__begin(struct copy_pass *p);
/* Stage p->object. */
TC_MUST_USE tc_err copy__stage(struct copy_pass *p, const char *key);
/* Errors   TC_EBUSY  another pass has taken over */
TC_MUST_USE tc_err copy__check_turn(struct copy_pass *p);
/* Commit the staged objects, and move them into place. */
TC_MUST_USE tc_err copy__commit(struct copy_pass *p);

#endif
