/* Visits stored objects in key order, holding one page of a listing at a time. */
#ifndef TC_OBJSTORE_WALK_H
#define TC_OBJSTORE_WALK_H

#include "objstore/objstore.h"

/* May use the store. An error ends the walk and is its result. */
typedef tc_err objstore_walk_visit(void *user, const char *key, uint64_t size_bytes);

/* Keys that objstore_key_ok rejects are skipped. */
TC_MUST_USE tc_err objstore_walk(struct objstore *o, const char *prefix, objstore_walk_visit *visit,
                                 void *user);
/* Remove every object whose key begins with `prefix`. */
TC_MUST_USE tc_err objstore_remove_all(struct objstore *o, const char *prefix);

#endif
