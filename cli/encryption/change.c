#include "change.h"

#include "base/minmax.h"
#include "cli/common/connect.h"
#include "cli/common/files.h"
#include "cli/common/printable.h"
#include "cli/common/progress.h"
#include "core/cluster/format_levels.h"
#include "env/posix/millis.h"
#include "iam/admin/admin.h"
#include "iam/registry/registry.h"
#include "iam/sts/token.h"

#include <inttypes.h>

#define REPORT(...) printable_fprintf(stderr, "tercet encryption: " __VA_ARGS__)
#define FAIL(...)   (REPORT(__VA_ARGS__), false)

enum {
    POLL_MS_MIN = 250,
    POLL_MS_MAX = 5000,
    REPORT_INTERVAL_MS = 5000,
    RESTORE_POINT_SLACK_MS = 3000, /* scrubbers of older releases report an age this stale */
    /* The extra hour is for clock skew, and for routers that are late to unwrap the new key. */
    OLD_SESSIONS_MS = (STS_SESSION_S_MAX + 3600) * 1000,
};

/* ---- before a change */

/* This also compares the recovery keys, so that no ring loses its second wrapping. */
static bool check_stores(const struct survey *s) {
    char ours[CRYPTO_ROOT_NAMES_BYTES];
    crypto_root_names(s->root, ours);
    for (size_t i = 0; i < s->state.store_count; i++) {
        const struct encryption_store *store = &s->state.stores[i];
        if (store->report == NULL)
            return FAIL("%s is unreachable; start it, or remove it with `tercet drain`\n",
                        store->name);
        if (strcmp(store->report->root_key, ours) != 0)
            return FAIL(
                "%s wraps with %s, but this command with %s; give both the same --root-key\n",
                store->name, store->report->root_key[0] ? store->report->root_key : "no key", ours);
    }
    return true;
}

static bool check_cluster(const struct encryption_change *c) {
    const struct survey *s = c->survey;
    if (s->view.records.format_level < FORMAT_LEVEL_ENCRYPTION)
        return FAIL("encryption requires format level %d; upgrade every node and run `tercet "
                    "upgrade finalize`\n",
                    FORMAT_LEVEL_ENCRYPTION);
    if (s->root == NULL)
        return FAIL("there is no root key; give --root-key to the daemons and to this command\n");
    if (!check_stores(s) || !survey_check_daemons(s, c->archive_is_offline))
        return false;
    if (s->state.archive_problem[0])
        return FAIL("cannot use the archive: %s\n", s->state.archive_problem);
    if (crypto_root_is_development(s->root))
        REPORT("warning: the development key is published, and protects nothing\n");
    return true;
}

/* ---- steps */

static bool raise_counter(struct survey *s, const char *name, uint64_t value) {
    const struct system_record next = {TC_SLICE_LIT(SYSTEM_KIND_ENCRYPTION), tc_slice_str(name),
                                       value + 1, TC_SLICE_EMPTY};
    tc_err err = catalog_write(&s->view.records.catalog, &next, value);
    return err == TC_OK ||
           FAIL("cannot record the request for the stores: %s; run the command again\n",
                tc_err_text(err));
}

static bool change_archive(struct survey *s, tc_err (*change)(struct objstore *o)) {
    tc_err err = s->archive ? change(s->archive) : TC_OK;
    return err == TC_OK ||
           FAIL("cannot change the archive's key ring: %s\n", objstore_error_text(s->archive, err));
}

/* Report the result of a change to the identity ring, and free `why`. */
static bool report_identities(tc_err err, struct tc_buf *why) {
    bool ok = err == TC_OK || err == TC_ENOTFOUND ||
              FAIL("cannot change the key ring of the identities: %s\n", files_text(why));
    if (err == TC_EKEY)
        REPORT("if that key is lost, see %s\n", connect_page("docs/runbooks/root-key.md").text);
    tc_buf_deinit(why);
    return ok;
}

static bool change_identities(struct survey *s, tc_err (*change)(struct catalog *catalog,
                                                                 const struct crypto_root *root,
                                                                 struct tc_buf *ret_why)) {
    struct tc_buf why = {0};
    return report_identities(change(&s->view.records.catalog, s->root, &why), &why);
}

static bool rotate_identities(struct survey *s, uint64_t sessions_end_ms) {
    struct tc_buf why = {0};
    if (s->view.records.format_level < FORMAT_LEVEL_KEY_RETIREMENT) {
        REPORT("warning: the older keys stay valid for session tokens; rotate again after `tercet "
               "upgrade finalize`\n");
        sessions_end_ms = UINT64_MAX;
    }
    return report_identities(
        identity_admin_rotate(&s->view.records.catalog, s->root, sessions_end_ms, &why), &why);
}

static void pause_migration(void *user, uint32_t ms) {
    (void)user;
    posix_sleep_ms(ms);
}

static void show_migration(void *user, const struct objstore_migration *m) {
    progress_update(user, m->examined, m->examined);
}

/* Even a complete archive is checked, for plain objects from a bucket's version history. */
static bool migrate_archive(const struct encryption_change *c) {
    struct survey *s = c->survey;
    if (s->archive == NULL)
        return true;
    struct progress progress = {.verb = "encrypting the archive", .unit = "objects"};
    struct objstore_migration m = {.is_offline = c->archive_is_offline,
                                   .pause = pause_migration,
                                   .progress = show_migration,
                                   .user = &progress};
    progress_begin(&progress, 0, 0);
    tc_err err = objstore_encryption_migrate(s->archive, &m);
    progress_clear(&progress);
    REPORT("encrypted %s archived objects (%s)\n", progress_count(m.encrypted).text,
           progress_bytes(m.encrypted_bytes).text);
    return err == TC_OK || FAIL("the archive still holds plain objects: %s\n",
                                objstore_error_text(s->archive, err));
}

/* ---- waiting */

struct waiter {
    uint64_t deadline_ms, began_ms, reported_ms;
};

static struct waiter begin_waiting(const struct encryption_change *c) {
    return (struct waiter){
        .deadline_ms = c->deadline_ms, .began_ms = posix_mono_ms(), .reported_ms = posix_mono_ms()};
}

/* Sleep until the next poll. Returns false if the time is up. */
static bool keep_waiting(struct waiter *w, const char *reason) {
    uint64_t now_ms = posix_mono_ms();
    if (now_ms >= w->deadline_ms)
        return FAIL("timed out, so the change is incomplete: %s\n", reason);
    if (now_ms - w->reported_ms >= REPORT_INTERVAL_MS) {
        REPORT("waiting (%" PRIu64 " s): %s\n", (now_ms - w->began_ms) / 1000, reason);
        w->reported_ms = now_ms;
    }
    posix_sleep_ms(min_u64(POLL_MS_MIN + (now_ms - w->began_ms) / 20, POLL_MS_MAX));
    return true;
}

static bool wait_until_done(const struct encryption_change *c, unsigned scopes) {
    struct waiter w = begin_waiting(c);
    struct tc_buf pending = {0};
    do {
        tc_buf_clear(&pending);
        if (survey_refresh(c->survey))
            encryption_list_pending(&c->survey->state, scopes, &pending);
        else
            tc_buf_append_str(&pending, "the system tables are unavailable");
    } while (pending.len > 0 && keep_waiting(&w, files_text(&pending)));
    bool is_done = pending.len == 0;
    tc_buf_deinit(&pending);
    return is_done;
}

static bool has_restore_point_since(const struct cluster *cluster, uint64_t since_ms) {
    struct status daemons = {0};
    double elapsed_ms = (double)(posix_mono_ms() - since_ms);
    bool gathered = status_gather(cluster, &daemons);
    struct status_range age = status_range(&daemons, "tercet_scrubber_moment_seconds");
    bool is_known = status_range(&daemons, "tercet_scrubber_restore_point_known").min > 0;
    status_deinit(&daemons);
    return gathered && is_known && age.max * 1000 + RESTORE_POINT_SLACK_MS < elapsed_ms;
}

/* The identity ring is in the system tables. Until the restore point has passed its change,
 * `tercet restore` would bring back a ring that needs the previous root key. */
static bool wait_for_restore_point(const struct encryption_change *c) {
    const struct survey *s = c->survey;
    struct waiter w = begin_waiting(c);
    if (!s->state.has_archive || s->state.identities.newest == 0)
        return true;
    if (status_count(&s->daemons, "scrubber", /* zone= */ NULL).expected == 0)
        return FAIL("the rings are wrapped, but no scrubber is known; keep the previous root key "
                    "until the archive has a restore point after this time\n");
    while (!has_restore_point_since(s->cluster, w.began_ms))
        if (!keep_waiting(&w, "the latest restore point is older than the change"))
            return false;
    return true;
}

/* ---- the commands */

bool encryption_enable(const struct encryption_change *c) {
    struct survey *s = c->survey;
    if (!check_cluster(c) || !change_archive(s, objstore_encryption_enable))
        return false;
    if (s->state.generation == 0 && !raise_counter(s, SYSTEM_ENCRYPTION_GENERATION, 0))
        return false;
    if (!wait_until_done(c, ENCRYPTION_STORE_DATA) || !migrate_archive(c) ||
        !wait_until_done(c, ENCRYPTION_STORE_DATA | ENCRYPTION_ARCHIVE_DATA))
        return false;
    printf(
        "Encryption at rest is on, and no plain data is left in the cluster's files and objects.\n"
        "Freed disk blocks, snapshots and earlier versions of objects may still hold plain "
        "data.\n");
    return true;
}

bool encryption_rotate(const struct encryption_change *c) {
    struct survey *s = c->survey;
    if (s->state.generation == 0)
        return FAIL("the cluster is not encrypted; run `tercet encryption enable`\n");
    if (!check_cluster(c) || !change_archive(s, objstore_encryption_rotate) ||
        !rotate_identities(s, posix_wall_ms() + OLD_SESSIONS_MS) ||
        !raise_counter(s, SYSTEM_ENCRYPTION_GENERATION, s->state.generation) ||
        !wait_until_done(c, ENCRYPTION_STORE_DATA))
        return false;
    printf("The stores have rewritten their data with generation %" PRIu64
           " and erased their older keys.\n"
           "The archive and the identities use new keys for new data.\n",
           s->state.generation);
    return true;
}

/* A cluster that stores plain data can still have an identity ring. */
bool encryption_rewrap(const struct encryption_change *c) {
    struct survey *s = c->survey;
    if (!check_cluster(c) ||
        (s->state.archive.is_enabled && !change_archive(s, objstore_encryption_rewrap)) ||
        !change_identities(s, identity_admin_rewrap) ||
        (s->state.generation > 0 &&
         !raise_counter(s, SYSTEM_ENCRYPTION_REWRAPS, s->state.rewraps)) ||
        !wait_for_restore_point(c) ||
        !wait_until_done(c, ENCRYPTION_STORE_KEYS | ENCRYPTION_SHARED_KEYS))
        return false;
    printable_fprintf(stdout, "Every key ring is wrapped by %s.\n", encryption_root_key(&s->state));
    printf(
        "Remove any other key from --root-key and restart the daemons. You may then destroy "
        "that key,\n"
        "unless you keep earlier copies of the disks or of the archive, another region uses it,\n"
        "or you may still undo an earlier restore with `tercet restore --undo`.\n");
    return true;
}

static bool keeps_identity_wrapping(const struct survey *s) {
    char ours[CRYPTO_ROOT_NAMES_BYTES];
    crypto_root_names(s->root, ours);
    return s->root && strcmp(ours, s->state.identities.wrapped_by) == 0;
}

/* An outage must not prevent a revocation. The daemons matter only if the root keys change. */
bool encryption_revoke_sessions(const struct encryption_change *c) {
    struct survey *s = c->survey;
    if (s->view.records.format_level < FORMAT_LEVEL_KEY_RETIREMENT)
        return FAIL("revoking sessions requires format level %d; upgrade every node and run "
                    "`tercet upgrade finalize`\n",
                    FORMAT_LEVEL_KEY_RETIREMENT);
    if (!(keeps_identity_wrapping(s) || check_cluster(c)) ||
        !rotate_identities(s, /* sessions_end_ms= */ 0))
        return false;
    printf("All existing STS sessions end within 10 seconds. Access keys are unchanged.\n");
    return true;
}

bool encryption_reset_secrets(const struct encryption_change *c) {
    struct survey *s = c->survey;
    if (s->state.identities.newest == 0)
        return FAIL("the cluster stores no encrypted secrets\n");
    if (!c->is_forced)
        return FAIL("this invalidates all IAM access keys, sessions and secrets of triggers. They "
                    "need the root key %s; if it is permanently lost, add --force\n",
                    s->state.identities.wrapped_by);
    if (!check_cluster(c) || !change_identities(s, identity_admin_reset))
        return false;
    printf("The identities have a new key ring. Users, roles and policies are unchanged.\n"
           "Replace every IAM access key, and create the triggers that have secrets again.\n");
    return true;
}
