/* Restores a backup or a point in time into a new table. */
#include "base/alloc.h"
#include "jobs/runner/jobs_private.h"
#include "jobs/runner/loader.h"

#include <inttypes.h>

enum {
    PROGRESS_INTERVAL_MS = 5000, /* interval between progress updates */
    READS_MAX = 3, /* reads of a source that fails its checksums; the fault may be in transit */
    REREAD_MS = 1000,
};

struct restore_job {
    struct jobs *jobs;
    struct job_record *record;
    Tercet__Pb__TableDescriptor *table;
    struct loader *loader;
    struct transfer_checksum read; /* checksum of the source's items; each is visited once */
    uint64_t reported_ms;
};

/* Write the restore's state to the table's record. The message owns its copy of `problem`. */
static tc_err record_state(struct restore_job *r, Tercet__Pb__SourceState state,
                           const char *problem) {
    Tercet__Pb__TableSource *s = r->table->source;
    char *before = s->problem, *now = tc_strdup(problem);
    s->state = state;
    s->problem = now;
    s->items = r->loader ? loader_count(r->loader) : 0;
    r->table->version = r->record->version + 1;
    if (before && before != (char *)protobuf_c_empty_string)
        free(before);
    return jobs__advance(r->jobs, r->record, &r->table->base);
}

static tc_err restore_item(void *user, struct tc_slice key, struct tc_slice item) {
    struct restore_job *r = user;
    uint64_t now_ms = jobs__now_ms(r->jobs);
    if (now_ms >= r->reported_ms + PROGRESS_INTERVAL_MS &&
        loader_count(r->loader) != r->table->source->items) {
        r->reported_ms = now_ms;
        TC_TRY(record_state(r, TERCET__PB__SOURCE_STATE__SOURCE_FILLING, ""));
    }
    transfer_checksum_add(&r->read, key, item);
    return loader_add(r->loader, key, item);
}

static tc_err fill_table(struct restore_job *r, struct tc_buf *why) {
    const Tercet__Pb__TableSource *s = r->table->source;
    struct restore_history *history = NULL;
    TC_TRY(loader_open(r->jobs, r->table, &r->loader));
    tc_err err = jobs__open_source(r->jobs, s, &history, why);
    if (err == TC_OK && s->kind == TERCET__PB__SOURCE_KIND__SOURCE_POINT_IN_TIME)
        restore_history_require_complete(history, r->table->created_ms);
    /* An earlier attempt may have ended for lack of scratch space. */
    if (err == TC_OK && s->problem[0] == 0 && s->items == 0)
        restore_history_read_ahead(history);
    if (err == TC_OK)
        err = restore_history_items(history, s->table_id, restore_item, r, why);
    if (err == TC_OK)
        err = loader_finish(r->loader, &r->read);
    restore_history_close(history);
    return err;
}

/* Like fill, but reads a damaged source again, and sets why for every failure. */
static tc_err fill_with_rereads(struct restore_job *r, struct tc_buf *why) {
    const struct scrub_env *env = &r->jobs->env;
    for (int reads = 1;; reads++) {
        tc_err err = fill_table(r, why);
        const struct tc_slice of_loader = r->loader ? loader_why(r->loader) : TC_SLICE_EMPTY;
        if (of_loader.len > 0) {
            tc_buf_clear(why);
            tc_buf_append_slice(why, of_loader);
        } else if (why->len == 0 && err != TC_OK) {
            tc_buf_append_str(why, tc_err_text(err));
        }
        if (err != TC_ECORRUPT || of_loader.len > 0 || reads == READS_MAX)
            return err;
        if (!env->pause(env->user, REREAD_MS))
            return TC_ECLOSED;
        loader_free(r->loader);
        r->loader = NULL;
        r->read = (struct transfer_checksum){0};
        tc_buf_clear(why);
    }
}

/* Return true if retrying cannot help: the source is missing or damaged, the new table cannot store
 * an item, or it does not match the source. */
static bool is_final(tc_err err) {
    return err == TC_ENOTFOUND || err == TC_EUNSUPPORTED || err == TC_EINVAL || err == TC_ELIMIT ||
           err == TC_ECORRUPT;
}

/* A failure to write the record is ignored: the table stays FILLING, and the job runs again. */
static void report_outcome(struct restore_job *r, tc_err err, const char *why, uint64_t took_ms) {
    const Tercet__Pb__TableDescriptor *d = r->table;
    struct daemon_log *log = r->jobs->config.log;
    if (err == TC_OK) {
        if (record_state(r, TERCET__PB__SOURCE_STATE__SOURCE_FILLED, "") == TC_OK)
            DAEMON_INFO(log, "table restored: table=%s from=%s items=%" PRIu64 " ms=%" PRIu64,
                        d->name, d->source->table, r->read.items, took_ms);
    } else if (err == TC_ECLOSED || err == TC_ESTALE || r->loader == NULL) {
        DAEMON_DEBUG(log, "table not restored yet: table=%s from=%s why=\"%s\"", d->name,
                     d->source->table, why);
    } else if (is_final(err)) {
        DAEMON_ERROR(log,
                     "restore failed, the new table will be deleted: table=%s from=%s why=\"%s\"",
                     d->name, d->source->table, why);
        r->jobs->restore_failed = true;
        TC_IGNORE(record_state(r, TERCET__PB__SOURCE_STATE__SOURCE_FAILED, why));
    } else if (strcmp(d->source->problem, why) != 0) {
        DAEMON_WARN(log, "restore will be retried: table=%s from=%s why=\"%s\"", d->name,
                    d->source->table, why);
        TC_IGNORE(record_state(r, TERCET__PB__SOURCE_STATE__SOURCE_FILLING, why));
    }
}

void jobs__restore(struct jobs *j, struct job_record *record, Tercet__Pb__TableDescriptor *d) {
    const uint64_t began_ms = jobs__now_ms(j);
    struct restore_job r = {.jobs = j, .record = record, .table = d, .reported_ms = began_ms};
    struct tc_buf why = {0};
    tc_err err = fill_with_rereads(&r, &why);
    tc_buf_append_u8(&why, 0);
    report_outcome(&r, err, (const char *)why.data, jobs__now_ms(j) - began_ms);
    loader_free(r.loader);
    tc_buf_deinit(&why);
}
