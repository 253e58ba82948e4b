/* A replica's state as reported to operators, and the handling of a damaged B-tree. */
#include "engine/store/replica/replica.h"

#include "base/encode.h"
#include "base/minmax.h"
#include "engine/store/runtime/runtime.h"
#include "engine/store/schedule/schedule.h"
#include "engine/store/state_text.h"

#include <inttypes.h>
#include <stdio.h>

enum {
    NOTICE_KEY_BYTES_MAX = 64,
};

const char *store__replica_state_text(const struct replica *r) {
    if (r->fence != FENCE_NONE)
        return r->fence == FENCE_DIVERGED ? STORE_DIVERGED_TEXT : STORE_ROLLED_BACK_TEXT;
    switch (r->state) {
    case REPLICA_OK:
        if (lsm_run_count(r->tree) >= LSM_RUNS_CONGESTED && r->status.seal_index == 0)
            return "stalled: waits for a compaction";
        if (r->data.descriptor.retry_ns != 0 && r->data.applied.index < r->status.commit)
            return "stalled: cannot save its descriptor";
        return r->data.stalled ? "stalled: waits for a checkpoint" : "ok";
    case REPLICA_INSTALLING:
        return "installing";
    case REPLICA_LOG:
        return "log";
    case REPLICA_BUILDING:
        return "building";
    case REPLICA_DAMAGED:
    case REPLICA_LOST:
        break;
    }
    return r->data.damage[0] ? r->data.damage : "installing";
}

static void append_key(struct tc_buf *out, const struct tc_buf *key) {
    tc_hex_append(out, tc_slice(key->data, min_u64(key->len, NOTICE_KEY_BYTES_MAX)));
}

void store__replica_notice(const struct replica *r, const char *why,
                           const struct btree_damage *bad) {
    const struct store_env *env = &r->store->env;
    struct tc_buf text = {0};
    tc_buf_printf(&text, "gid=%" PRIu64 " rid=%" PRIu32 " why=\"%s\"", r->group_id, r->replica_id,
                  why);
    if (bad) {
        tc_buf_printf(&text, " page=%" PRIu64 " what=\"%s\" from=", bad->page, bad->what);
        append_key(&text, &bad->start);
        tc_buf_append_str(&text, " to=");
        append_key(&text, &bad->end);
    }
    tc_buf_append_u8(&text, 0);
    if (env->notice)
        env->notice(env->user, (const char *)text.data);
    tc_buf_deinit(&text);
}

void store__replica_request_snapshot(struct replica *r, const char *why) {
    r->state = REPLICA_DAMAGED;
    r->store->hooks->tree_invalidated(r);
    store__schedule_touch(r, store__now_ns(r->store));
    TC_TRACE(&r->store->env.trace, "g%" PRIu64 " %s -> stops serving, requests a snapshot",
             r->group_id, why);
}

void store__replica_outdated(struct replica *r) {
    r->data.has_stray_files = true;
    store__replica_request_snapshot(r, "its log was trimmed before its B-tree was built");
}

void store__replica_damaged(struct replica *r, const char *why) {
    if (r->state != REPLICA_OK)
        return;
    const struct btree_damage *bad = r->tree ? lsm_last_damage(r->tree) : NULL;
    (void)snprintf(r->data.damage, sizeof r->data.damage, "%s%s%s", why, bad ? ": " : "",
                   bad ? bad->what : "");
    store__replica_request_snapshot(r, r->data.damage);
    r->data.has_stray_files = true;
    r->store->counters.damage_found++;
    store__replica_notice(r, why, bad);
}

void store__replica_read_failed(struct replica *r, tc_err err, const char *why) {
    if (err != TC_EKEY) {
        store__replica_damaged(r, why);
        return;
    }
    char text[256];
    (void)snprintf(text, sizeof text,
                   "the tree of group %" PRIu64 " has valid checksums but does not decrypt: it was "
                   "modified or belongs to another key ring; put back the original files or "
                   "replace this store",
                   r->group_id);
    store__fail_key(r->store, text);
}

void store__replica_note_read(struct replica *r, tc_err err) {
    if (err == TC_ECORRUPT || err == TC_EKEY)
        store__replica_read_failed(r, err, "a B-tree page failed its check");
    else if (err == TC_EIO)
        store__replica_read_failed(r, err, "a B-tree page cannot be read");
}
