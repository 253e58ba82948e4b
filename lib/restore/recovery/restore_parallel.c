/* A restore into several nodes. Part 1 makes every decision, and is the only one that changes the
 * archived history. The other parts load their groups, report them, and wait. */
#include "base/assert.h"
#include "engine/archive/tails.h"
#include "env/posix/millis.h"
#include "objstore/walk.h"
#include "restore/recovery/restore_parts.h"
#include "restore/recovery/restore_private.h"

#include <inttypes.h>

enum {
    POLL_MS = 500,
    POLLS_PER_NOTE = 120,
};

static bool report_failure(const struct cluster_restore *j, tc_err err) {
    if (err != TC_OK)
        recovery_error(j->node.reporter, "cannot coordinate the parts through the archive: %s",
                       objstore_error_text(j->node.archive, err));
    return err == TC_OK;
}

static bool wait_for_part(const struct cluster_restore *j, uint64_t part, uint64_t polls) {
    if (polls % POLLS_PER_NOTE == 0)
        recovery_note(j->node.reporter, "%s is waiting for part %" PRIu64 "/%" PRIu64, j->node.name,
                      part, j->part_count);
    posix_sleep_ms(POLL_MS);
    return j->may_wait == NULL || j->may_wait(j->user);
}

/* ---- part 1 */

bool restore__check_session(struct cluster_restore *j, bool *ret_is_current) {
    struct restore_session s = {0};
    const tc_err err = j->state.session_id ? restore_session_get(j->node.archive, &s) : TC_OK;
    *ret_is_current = s.id == j->state.session_id;
    return report_failure(j, err);
}

static bool create_session(struct cluster_restore *j) {
    const struct restore_session s = {offline_node_random(NULL) | 1, j->state.at_ms, j->part_count};
    j->state.session_id = s.id;
    return restore__save(j) && report_failure(j, restore_session_put(j->node.archive, &s));
}

bool restore__open_session(struct cluster_restore *j) {
    TC_ASSERT(j->part == 1 && j->part_count > 1);
    if (j->state.session_id == 0 && !create_session(j))
        return false;
    if (j->on_session)
        j->on_session(j->user);
    return true;
}

static tc_err adopt_report(struct cluster_restore *j, struct tc_slice report) {
    struct restore_report_entry e;
    tc_err err;
    while ((err = restore_report_next(&report, &e)) == TC_OK) {
        if (e.group_id == SYSTEM_GID || !restore_groups_lists(&j->groups, e.group_id))
            return TC_ECORRUPT;
        if (tc_map_get(&j->state.groups, tc_map_u64_key(&e.group_id)))
            continue;
        if (e.timeline.len > 0)
            TC_TRY(restore__save_timeline(j, e.group_id, e.timeline));
        if (!restore_state_add(&j->state, e.group_id, &e.done))
            return TC_EIO;
    }
    return err == TC_EEND ? TC_OK : err;
}

static bool owns_session(struct cluster_restore *j) {
    bool is_current = false;
    if (!restore__check_session(j, &is_current))
        return false;
    if (!is_current)
        recovery_error(j->node.reporter,
                       "another restore has taken over; run part 1 on only one machine");
    return is_current;
}

static bool gather_part(struct cluster_restore *j, uint64_t part) {
    for (uint64_t polls = 0; owns_session(j); polls++) {
        struct tc_buf report = {0};
        tc_err err = restore_report_get(j->node.archive, j->state.session_id, part, &report);
        if (err == TC_OK)
            err = adopt_report(j, tc_buf_slice(&report));
        tc_buf_deinit(&report);
        if (err != TC_ENOTFOUND)
            return report_failure(j, err);
        if (!wait_for_part(j, part, polls))
            break;
    }
    return false;
}

bool restore__gather_parts(struct cluster_restore *j) {
    TC_ASSERT(j->state.session_id != 0);
    for (uint64_t part = 2; part <= j->part_count; part++)
        if (!gather_part(j, part))
            return false;
    return true;
}

/* After a restore into one node, the parts of an earlier restore must never finish. */
bool restore__release_parts(struct cluster_restore *j) {
    struct objstore *o = j->node.archive;
    return report_failure(j, j->part_count == 1
                                 ? objstore_remove_all(o, RESTORE_PARTS_PREFIX)
                                 : restore_report_put(o, j->state.session_id, 1,
                                                      TC_SLICE_LIT("the archive is rewound\n")));
}

/* ---- the other parts */

static bool find_report(const struct cluster_restore *j, uint64_t session_id, uint64_t part,
                        bool *ret_exists) {
    struct tc_buf report = {0};
    const tc_err err = restore_report_get(j->node.archive, session_id, part, &report);
    tc_buf_deinit(&report);
    *ret_exists = err == TC_OK;
    return err == TC_ENOTFOUND || report_failure(j, err);
}

static bool send_report(struct cluster_restore *j) {
    TC_ASSERT(j->part > 1 && j->node.store == NULL);
    struct tc_buf report = {0}, timeline = {0};
    struct tc_slice key;
    void *done;
    tc_err err = TC_OK;
    for (size_t at = 0; err == TC_OK && tc_map_next(&j->state.groups, &at, &key, &done);) {
        struct restore_report_entry e = {.done = *(const struct restore_done *)done};
        memcpy(&e.group_id, key.data, sizeof e.group_id);
        tc_buf_clear(&timeline);
        err = restore__load_timeline(j, e.group_id, &timeline);
        e.timeline = tc_buf_slice(&timeline);
        restore_report_append(&e, &report);
    }
    if (err == TC_OK)
        err = restore_report_put(j->node.archive, j->state.session_id, j->part,
                                 tc_buf_slice(&report));
    tc_buf_deinit(&report);
    tc_buf_deinit(&timeline);
    return report_failure(j, err);
}

static bool load_part(struct cluster_restore *j) {
    if (!offline_node_open_store(&j->node))
        return false;
    archive_tails_clear(j->node.tails);
    restore__begin_attempt(j);
    struct restore_proof proof = {.node = &j->node, .groups = &j->groups};
    const bool is_loaded =
        restore_proof_load(&proof) && restore__read_catalog(j) && restore__load_tables(j, j->part);
    offline_node_close_store(&j->node);
    return is_loaded;
}

/* Two nodes with the same groups would both lead them. The claim is the same after a crash, and
 * differs for another node. */
static bool claim_part(const struct cluster_restore *j, uint64_t session_id) {
    char key[OBJSTORE_KEY_BYTES_MAX + 1];
    struct objstore *o = NULL;
    struct daemon_archive exclusive; /* a put through j->node.archive may replace an object */
    (void)snprintf(key, sizeof key, RESTORE_PARTS_PREFIX "%016" PRIx64 "/%" PRIu64 ".node",
                   session_id, j->part);
    daemon_archive_init(&exclusive, j->node.archive_url, j->node.root_key);
    tc_err err = daemon_archive_open(&exclusive, &o);
    if (err == TC_OK)
        err = objstore_put(o, key, tc_slice_str(j->node.name));
    if (err != TC_OK)
        recovery_error(j->node.reporter, "cannot claim part %" PRIu64 ": %s", j->part,
                       err == TC_EEXISTS ? "another node has it; give each machine its own number"
                       : o               ? objstore_error_text(o, err)
                                         : tc_err_text(err));
    objstore_free(o);
    daemon_archive_deinit(&exclusive);
    return err == TC_OK;
}

static bool has_joined(const struct cluster_restore *j, const struct restore_session *s) {
    return j->state.session_id == s->id && j->state.part == j->part;
}

static bool join_session(struct cluster_restore *j, const struct restore_session *s) {
    if (j->state.session_id == s->id) {
        recovery_error(j->node.reporter, "this node has part %" PRIu64 "; give that number",
                       j->state.part);
        return false;
    }
    if (!claim_part(j, s->id) || !restore__begin(j, s->at_ms))
        return false;
    j->state.session_id = s->id;
    return restore__save(j);
}

/* The set of groups is final before it is reported, because part 1 loads all others. */
static bool contribute(struct cluster_restore *j, const struct restore_session *s) {
    bool is_reported = false;
    if (!find_report(j, s->id, j->part, &is_reported))
        return false;
    if (is_reported && has_joined(j, s))
        return true;
    if (is_reported) {
        recovery_error(j->node.reporter,
                       "part %" PRIu64 " was loaded into another directory. Give each "
                       "machine its own number. If that directory is lost, start all parts again "
                       "with empty directories, part 1 first",
                       j->part);
        return false;
    }
    return (has_joined(j, s) || join_session(j, s)) &&
           (j->state.is_rewinding || (load_part(j) && restore_state_end(&j->state))) &&
           send_report(j);
}

/* A session that has finished without this node, or has another size, is an earlier restore's. */
bool restore__follow(struct cluster_restore *j) {
    for (uint64_t polls = 0;; polls++) {
        struct restore_session s;
        bool is_finished = false;
        if (!report_failure(j, restore_session_get(j->node.archive, &s)) ||
            !find_report(j, s.id, 1, &is_finished))
            return false;
        if (is_finished && has_joined(j, &s) && j->state.is_rewinding)
            return true;
        if (!is_finished && s.part_count == j->part_count && !contribute(j, &s))
            return false;
        if (!wait_for_part(j, 1, polls))
            return false;
    }
}
