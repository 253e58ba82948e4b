/* Fatal errors of the store, and the space that is left in its log. */
#include "engine/store/runtime/disk.h"
#include "engine/store/runtime/runtime.h"
#include "engine/store/store_encryption.h"

void store__fail(struct store *s, const char *why) {
    TC_TRACE(&s->env.trace, "%s -> this store stops", why);
    if (!s->runtime.failed && s->env.notice)
        s->env.notice(s->env.user, why);
    s->runtime.failed = true;
}

void store__fail_write(struct store *s, const char *why) {
    store__disk_failed(s, why);
    store__fail(s, why);
}

void store__fail_key(struct store *s, const char *why) {
    s->runtime.failed_for_key = s->runtime.failed_for_key || !s->runtime.failed;
    store__fail(s, why);
}

bool store_failed_for_key(const struct store *s) {
    return s->runtime.failed_for_key;
}

bool store_failed(const struct store *s) {
    return s->runtime.failed;
}

uint64_t store__log_bytes_coming(const struct store *s) {
    return wal_space(s->wal).queued_bytes + s->runtime.proposed_bytes;
}

bool store__log_has_room(const struct store *s) {
    struct wal_space space = wal_space(s->wal);
    return store__log_bytes_coming(s) < 2 * s->runtime.queue_max_bytes && !space.no_room &&
           space.used_bytes + s->options.segment_bytes <= space.max_bytes;
}

void store__notify(const struct store *s, const char *text) {
    TC_TRACE(&s->env.trace, "%s", text);
    if (s->env.notice)
        s->env.notice(s->env.user, text);
}
