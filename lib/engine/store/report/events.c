#include "core/cluster/format_levels.h"
#include "engine/store/cluster/directory.h"
#include "engine/store/runtime/file.h"
#include "engine/store/store_events.h"

#define EVENTS_FILE "events"

bool store_may_save_events(const struct store *s) {
    return store__directory_level(s) >= FORMAT_LEVEL_EVENTS;
}

tc_err store_save_events(struct tc_fs *fs, const char *dir, struct tc_slice batch) {
    return store__file_save(fs, dir, EVENTS_FILE, batch);
}

tc_err store_load_events(struct tc_fs *fs, const char *dir, struct tc_buf *ret_batch) {
    return store__file_load(fs, dir, EVENTS_FILE, ret_batch);
}
