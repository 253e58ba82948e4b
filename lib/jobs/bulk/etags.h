/* The ETags of a bulk operation's input objects. They go into the manifest, and reveal objects that
 * were replaced. A zeroed struct knows no ETags. */
#ifndef TC_JOBS_BULK_ETAGS_H
#define TC_JOBS_BULK_ETAGS_H

#include "base/arena.h"
#include "base/map.h"
#include "transfer/find.h"

struct bulk_etags {
    struct tc_arena arena;
    struct tc_map by_name;
    /* An object with the prefix that may hold items, but is not part of the input; NULL: none. */
    const char *left_out;
};

void bulk_etags_deinit(struct bulk_etags *e);
/* List the prefix, and store the ETags of the objects in `found`. Errors: those of the place. */
TC_MUST_USE tc_err bulk_etags_read(struct bulk_etags *e, struct transfer_place *place,
                                   const char *prefix, const struct transfer_found *found);
/* Return the object's ETag, or "" if it is unknown. */
const char *bulk_etags_get(const struct bulk_etags *e, const char *name);

#endif
