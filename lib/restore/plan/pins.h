/* The objects that are listed in stored restore plans, indexed by group. These pinned objects are
 * the roots of garbage collection.
 *
 * Plans are immutable, so each is read once. A plan pins its objects for as long as it is stored,
 * even after its backup was deleted, because `tercet restore` may bring the backup's record back.
 *
 * Calls block on the object store and must come from one thread. Each group of each plan takes 24
 * bytes of memory, plus 24 bytes in the index. A zeroed struct is valid and empty.
 */
#ifndef TC_RESTORE_PLAN_PINS_H
#define TC_RESTORE_PLAN_PINS_H

#include "base/map.h"
#include "engine/archive/trim.h"

/* The plan of the backup id "undo-<id>" pins a history that a cluster restore has discarded. The
 * manifests of that history are under "undo/<id>/", and are deleted with the plan. */
#define PINS_UNDO_NAME   "undo-"
#define PINS_UNDO_PREFIX "undo/"
/* An object with this prefix exists while the archive has parts of two histories. */
#define PINS_UNDO_RUNNING_PREFIX PINS_UNDO_PREFIX "running/"

enum {
    PINS_UNDO_DAYS = 7,
};

struct pins {
    struct tc_map plans;  /* object key -> struct pins__plan */
    struct tc_map groups; /* group id -> struct tc_buf of struct archive_extent */
};

bool pins_is_undo_plan(struct tc_slice key);

void pins_deinit(struct pins *p);
/* List the plans and read the new ones. A damaged plan pins nothing: see pins_has_plan.
 *   Errors   those of objstore: the pins are then incomplete, and nothing may be deleted */
TC_MUST_USE tc_err pins_refresh(struct pins *p, struct objstore *store);
/* Return true if the plan is stored and could be read. */
bool pins_has_plan(const struct pins *p, const char *key);
/* Return the pinned extents of a group. They are borrowed until the next refresh. */
const struct archive_extent *pins_of(const struct pins *p, uint64_t group_id, size_t *ret_count);

struct pins_rules {
    /* table_id is 0 if the plan cannot be read. */
    bool (*is_needed)(void *user, const char *key, uint64_t table_id);
    void *user;
    uint64_t now_ms;
    uint64_t keep_ms; /* delay after a plan is first found unneeded (lib/scrub/run/unused.h) */
};
/* Delete the plans that have been unneeded for at least rules->keep_ms. The next refresh drops
 * their pins. While a discarded history is kept, the delay is at least PINS_UNDO_DAYS, because any
 * plan may belong to one of its backups. */
TC_MUST_USE tc_err pins_collect(const struct pins *p, struct objstore *store,
                                const struct pins_rules *rules);
TC_MUST_USE tc_err pins_remove_plan(struct objstore *store, const char *key);

#endif
