/* The file in which a storage node keeps the history of events
 * (docs/internals/formats/store.md#small-files). The store itself does not use it. */
#ifndef TC_ENGINE_STORE_EVENTS_H
#define TC_ENGINE_STORE_EVENTS_H

#include "base/buf.h"
#include "base/err.h"

struct store;
struct tc_fs;

/* Return true if the cluster's format level allows the file. */
bool store_may_save_events(const struct store *s);
/* `batch` is a packed EventBatch. Any thread may call these two. Errors: those of runtime/file.h.
 */
TC_MUST_USE tc_err store_save_events(struct tc_fs *fs, const char *dir, struct tc_slice batch);
TC_MUST_USE tc_err store_load_events(struct tc_fs *fs, const char *dir, struct tc_buf *ret_batch);

#endif
