#include "survey.h"

#include "base/assert.h"
#include "cli/common/archive_url.h"
#include "cli/common/files.h"
#include "cli/common/printable.h"
#include "cluster/status/samples.h"
#include "daemon/kinds.h"
#include "engine/archive/identity.h"
#include "iam/admin/admin.h"

#include <unistd.h>

/* ---- the daemons */

/* Return why the daemon could not follow a change, or NULL. */
static const char *find_obstacle(const struct status_daemon *d, const struct crypto_root *root) {
    char labels[2 * CRYPTO_ROOT_NAME_BYTES];
    struct sample sample;
    if (d->report == NULL)
        return "does not respond; start it";
    snprintf(labels, sizeof labels, "key=\"%s\",role=\"primary\"", root->keys[0]->name);
    const char *text = d->report->metrics;
    while (samples_next(&text, "tercet_root_key_failing", &sample))
        if (tc_slice_eq(sample.labels, tc_slice_str(labels)))
            return sample.value > 0 ? "cannot use the root key; its log gives the reason" : NULL;
    return "does not have this command's root key first in its --root-key; set it and restart the "
           "daemon";
}

bool survey_check_daemons(const struct survey *s, bool archive_is_offline) {
    bool ok = true;
    if (!s->daemons.is_complete)
        fprintf(stderr, "tercet encryption: warning: only the storage nodes are known; make sure "
                        "that the other daemons have the same --root-key\n");
    for (size_t i = 0; i < s->daemons.daemon_count; i++) {
        const struct status_daemon *d = &s->daemons.daemons[i];
        const char *obstacle =
            daemon_kind_needs(d->role, DAEMON_NEEDS_ROOT_KEY) ? find_obstacle(d, s->root) : NULL;
        if (archive_is_offline && daemon_kind_needs(d->role, DAEMON_NEEDS_ARCHIVE))
            obstacle = d->report ? "is running; stop it for --archive-offline" : NULL;
        if (obstacle)
            printable_fprintf(stderr, "tercet encryption: %s %s\n", d->node, obstacle);
        ok = ok && obstacle == NULL;
    }
    return ok;
}

/* ---- the archive */

/* Return why the archive cannot be opened, or NULL. Opening would create a missing directory. */
static const char *open_archive(struct survey *s, const char *url) {
    if (url == NULL)
        return "no daemon has reported its location; give it with --archive";
    const char *directory = strncmp(url, "dir:", strlen("dir:")) == 0 ? url + strlen("dir:") : NULL;
    if (directory && access(directory, R_OK) != 0)
        return "its directory is not readable here; run this command where the archiver runs";
    if (directory && !files_become_owner(directory))
        return "its directory belongs to another user";
    daemon_archive_init(&s->access, url, s->root);
    if (daemon_archive_open(&s->access, &s->archive) != TC_OK)
        return "its URL is invalid or there are no S3 credentials; run this command where an "
               "archiver runs";
    return NULL;
}

static void set_archive_problem(struct survey *s, const char *problem) {
    snprintf(s->state.archive_problem, sizeof s->state.archive_problem, "%s",
             problem ? problem : "");
}

/* A mistaken --archive must be neither reported on nor changed. */
static const char *read_archive(struct survey *s) {
    const Tercet__Pb__Directory *directory = s->view.records.directory;
    enum archive_ownership owner = ARCHIVE_UNCLAIMED;
    s->state.archive = (struct objstore_encryption_status){0};
    tc_err err = archive_identity_find(s->archive, directory ? directory->cluster_id : 0, &owner);
    if (err == TC_OK && owner != ARCHIVE_OURS)
        return owner == ARCHIVE_FOREIGN ? "it belongs to another cluster"
                                        : "this cluster has not written to it yet";
    if (err == TC_OK)
        err = objstore_encryption_status(s->archive, &s->state.archive);
    return err == TC_OK ? NULL : objstore_error_text(s->archive, err);
}

/* ---- the stores and the system tables */

static void list_stores(struct survey *s) {
    static const Tercet__Pb__StoreEncryption without_key = TERCET__PB__STORE_ENCRYPTION__INIT;
    const struct cluster *c = s->cluster;
    struct records *records = &s->view.records;
    const size_t listed_count = records->directory ? records->directory->n_nodes : 0;
    s->state.store_count = 0;
    s->state.stores =
        tc_arena_calloc(&records->arena, c->storage_count + listed_count, sizeof *s->state.stores);
    TC_ASSERT(s->state.stores != NULL);
    for (size_t i = 0; i < c->storage_count; i++) {
        const Tercet__Pb__NodeInfoReply *r = c->reports[i];
        const Tercet__Pb__DirectoryNode *listed = records_at_addr(records, c->storage[i]);
        struct encryption_store *store = &s->state.stores[s->state.store_count++];
        store->name = r ? r->node : listed ? listed->node : c->storage[i];
        if (r)
            store->report = r->encryption ? r->encryption : &without_key;
    }
    for (size_t i = 0; i < listed_count; i++)
        if (records_is_displaced(records, c, records->directory->nodes[i]))
            s->state.stores[s->state.store_count++].name = records->directory->nodes[i]->node;
}

static tc_err read_counter(struct records *r, const char *name, uint64_t *ret_value) {
    struct system_record record;
    TC_TRY(
        catalog_get(&r->catalog, SYSTEM_KIND_ENCRYPTION, tc_slice_str(name), &r->arena, &record));
    *ret_value = record.version;
    return TC_OK;
}

static tc_err read_records(struct survey *s) {
    struct records *r = &s->view.records;
    struct tc_buf why = {0};
    TC_TRY(view_open(&s->view, s->cluster));
    TC_TRY(read_counter(r, SYSTEM_ENCRYPTION_GENERATION, &s->state.generation));
    TC_TRY(read_counter(r, SYSTEM_ENCRYPTION_REWRAPS, &s->state.rewraps));
    tc_err err = identity_admin_inspect(&r->catalog, &s->state.identities, &why);
    tc_buf_deinit(&why);
    return err == TC_ENOTFOUND ? TC_OK : err;
}

bool survey_refresh(struct survey *s) {
    view_close(&s->view);
    cluster_discover(s->cluster); /* stores may join and leave during a long wait */
    tc_err err = read_records(s);
    if (err != TC_OK) {
        fprintf(stderr, "tercet encryption: cannot read the system tables: %s\n", tc_err_text(err));
        return false;
    }
    list_stores(s);
    if (s->archive)
        set_archive_problem(s, read_archive(s));
    return true;
}

bool survey_open(struct survey *s) {
    if (!status_gather(s->cluster, &s->daemons))
        return false;
    const char *url = s->archive_url ? s->archive_url : archive_find_url(&s->daemons);
    s->state.has_archive = url == NULL || url[0];
    if (s->state.has_archive)
        set_archive_problem(s, open_archive(s, url));
    return survey_refresh(s);
}

void survey_close(struct survey *s) {
    if (s->archive)
        objstore_free(s->archive);
    daemon_archive_deinit(&s->access);
    view_close(&s->view);
    status_deinit(&s->daemons);
}
