/* A table that is to hold what another one held at a moment. */
#include "backup/jobs/jobs_private.h"
#include "base/assert.h"

#include <inttypes.h>
#include <stdlib.h>

enum {
    TELL_MS = 5000, /* how far it is */
};

struct restoring {
    struct jobs *jobs;
    struct job_record *record;
    Tercet__Pb__TableDescriptor *table;
    struct loader *loader;
    uint64_t told_ms;
};

/* Its own words live in the message's memory. */
static tc_err tell(struct restoring *r, Tercet__Pb__SourceState state, const char *problem) {
    Tercet__Pb__TableSource *s = r->table->source;
    char *before = s->problem, *now = strdup(problem);
    TC_ASSERT(now != NULL);
    s->state = state;
    s->problem = now;
    s->items = r->loader ? loader_count(r->loader) : 0;
    r->table->version = r->record->version + 1;
    if (before && before != (char *)protobuf_c_empty_string)
        free(before);
    return jobs__write(r->jobs, r->record, &r->table->base);
}

static tc_err add(void *user, struct tc_slice key, struct tc_slice item) {
    struct restoring *r = user;
    uint64_t now_ms = jobs__now_ms(r->jobs);
    if (now_ms >= r->told_ms + TELL_MS) {
        r->told_ms = now_ms;
        TC_TRY(tell(r, TERCET__PB__SOURCE_STATE__SOURCE_FILLING, ""));
    }
    return loader_add(r->loader, key, item);
}

static tc_err fill(struct restoring *r, struct tc_buf *why) {
    const Tercet__Pb__TableSource *s = r->table->source;
    struct past *past = NULL;
    TC_TRY(loader_open(r->jobs, r->table, &r->loader));
    tc_err err = jobs__open_source(r->jobs, s, &past, why);
    if (err == TC_OK)
        err = past_items(past, s->table_id, add, r, why);
    if (err == TC_OK)
        err = loader_flush(r->loader);
    past_close(past);
    return err;
}

/* What time may mend is tried again; what the archive does not have never comes. */
static bool is_final(tc_err err) {
    return err == TC_ENOTFOUND || err == TC_EUNSUPPORTED || err == TC_EINVAL || err == TC_ELIMIT;
}

void jobs__restore(struct jobs *j, struct job_record *record, Tercet__Pb__TableDescriptor *d) {
    struct restoring r = {.jobs = j, .record = record, .table = d, .told_ms = jobs__now_ms(j)};
    struct tc_buf why = {0};
    uint64_t began_ms = jobs__now_ms(j);
    tc_err err = fill(&r, &why);
    if (why.len == 0 && err != TC_OK)
        tc_buf_append_str(&why, tc_err_text(err));
    tc_buf_append_u8(&why, 0);
    if (err == TC_OK) {
        err = tell(&r, TERCET__PB__SOURCE_STATE__SOURCE_FILLED, "");
        DAEMON_INFO(j->config.log, "table restored: table=%s from=%s items=%" PRIu64 " ms=%" PRIu64,
                    d->name, d->source->table, loader_count(r.loader), jobs__now_ms(j) - began_ms);
    } else if (err == TC_ECLOSED || err == TC_ESTALE || err == TC_EUNAVAILABLE) {
        DAEMON_DEBUG(j->config.log, "table not restored yet: table=%s from=%s why=\"%s\"", d->name,
                     d->source->table, (const char *)why.data);
    } else {
        DAEMON_WARN(j->config.log, "table not restored: table=%s from=%s final=%d why=\"%s\"",
                    d->name, d->source->table, is_final(err), (const char *)why.data);
        err = tell(&r,
                   is_final(err) ? TERCET__PB__SOURCE_STATE__SOURCE_FAILED
                                 : TERCET__PB__SOURCE_STATE__SOURCE_FILLING,
                   (const char *)why.data);
    }
    (void)err; /* the record is another one by now: it is looked at again */
    loader_free(r.loader);
    tc_buf_deinit(&why);
}
