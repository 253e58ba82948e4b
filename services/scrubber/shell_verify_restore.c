/* One test restore, and the recording of its result. */
#include "base/alloc.h"
#include "base/hash.h"
#include "proto/bytes.h"
#include "restore/history/history.h"
#include "schema/backup.h"
#include "scrub/lineage/lineage.h"
#include "scrub/run/owner.h"
#include "scrubber/shell_verify_private.h"

#include <inttypes.h>

enum {
    REPLAN_AFTER_MS = 3600000, /* after this long, tercet-backup tries to make a new restore plan */
};

struct result {
    tc_err err;
    struct tc_buf why; /* ends with a zero byte */
    uint64_t at_ms;
    struct restore_history_totals totals;
};

static void set_text(char **field, const char *text) {
    char *copy = tc_strdup(text);
    if (*field != protobuf_c_empty_string)
        free(*field);
    *field = copy;
}

static const char *why_of(const struct result *result) {
    return (const char *)result->why.data;
}

static const char *table_of(const struct subject *s) {
    return s->backup ? s->backup->table->name : s->table->name;
}

/* ---- the restore */

/* Choose a random point, but retest a failed point for as long as it is in the window. */
static uint64_t choose_point(const struct subject *s, uint64_t now_ms) {
    uint64_t first_ms = 0, last_ms = 0;
    if (!verify__window(s->table, now_ms, &first_ms, &last_ms))
        return first_ms;
    if (s->check->damage[0] && s->check->at_ms >= first_ms)
        return s->check->at_ms;
    return first_ms + tc_hash64(s->name, now_ms) % (last_ms - first_ms + 1);
}

static struct result restore_at(struct work *w, const struct subject *s, uint64_t at_ms) {
    struct result out = {.at_ms = at_ms};
    struct scrub_nodes nodes = {0};
    struct restore_history *history = NULL;
    if (s->backup == NULL || s->backup->plan[0] == 0)
        scrub_nodes_query(&w->env, w->catalog.addrs, w->catalog.addr_count, &nodes);
    out.err = s->backup
                  ? restore_history_open_backup(&w->env, &nodes, s->backup, &history, &out.why)
                  : restore_history_open(&w->env, &nodes, out.at_ms, &history, &out.why);
    if (out.err == TC_OK) {
        uint64_t table_id = s->backup ? s->backup->table->table_id : s->table->table_id;
        out.err = restore_history_items(history, table_id, /* visit= */ NULL, NULL, &out.why);
        out.totals = restore_history_totals(history);
    }
    restore_history_close(history);
    scrub_nodes_deinit(&nodes);
    if (out.err == TC_OK)
        tc_buf_clear(&out.why);
    else if (out.why.len == 0)
        tc_buf_append_str(&out.why, tc_err_text(out.err));
    tc_buf_append_u8(&out.why, 0);
    return out;
}

/* A test restore cannot detect lost writes, and would clear the damage. */
static struct result known_damage(const Tercet__Pb__BackupRecord *b) {
    struct result out = {.err = TC_ECORRUPT, .at_ms = b->at_ms};
    tc_buf_append(&out.why, b->damage, strlen(b->damage) + 1);
    return out;
}

static bool has_gap(struct work *w, const uint64_t *group_ids, size_t count, uint64_t at_ms) {
    enum lineage_loss loss = LINEAGE_LOSS_NONE;
    return lineage_find_archived_loss(&w->env, group_ids, count, at_ms, &loss) == TC_OK &&
           loss == LINEAGE_LOSS_GAP;
}

static bool failed_in_gap(struct work *w, const struct subject *s, const struct result *r) {
    return r->err == TC_ENOTFOUND &&
           (has_gap(w, s->table->group_ids, s->table->n_group_ids, r->at_ms) ||
            has_gap(w, &(uint64_t){SYSTEM_GID}, 1, r->at_ms));
}

/* A gap stays in the window for weeks, and must not hide later damage meanwhile. */
static struct result restore_after_gap(struct work *w, const struct subject *s, uint64_t gap_ms,
                                       uint64_t last_ms) {
    struct result out = restore_at(w, s, last_ms);
    if (out.err != TC_OK)
        return out;
    tc_buf_deinit(&out.why);
    out = (struct result){.err = TC_ENOTFOUND, .at_ms = gap_ms};
    tc_buf_append(&out.why, SCHEMA_WINDOW_GAP_TEXT, sizeof SCHEMA_WINDOW_GAP_TEXT);
    return out;
}

/* A replica of a global table has no restore points during a fill. If the chosen point is in one,
 * the end of the window is tested instead. */
static struct result run_test_restore(struct work *w, const struct subject *s) {
    const uint64_t now_ms = w->env.wall_ms(w);
    uint64_t first_ms = 0, last_ms = 0;
    if (s->backup && schema_backup_is_incomplete(s->backup))
        return known_damage(s->backup);
    if (s->backup)
        return restore_at(w, s, s->backup->at_ms);
    struct result chosen = restore_at(w, s, choose_point(s, now_ms));
    const bool is_in_gap = failed_in_gap(w, s, &chosen);
    if ((chosen.err != TC_EINVAL && !is_in_gap) ||
        !verify__window(s->table, now_ms, &first_ms, &last_ms))
        return chosen;
    tc_buf_deinit(&chosen.why);
    return is_in_gap ? restore_after_gap(w, s, chosen.at_ms, last_ms) : restore_at(w, s, last_ms);
}

/* A missing mount or a wrong location says nothing about the backups in the real archive. */
static void confirm_damage(struct work *w, struct result *result) {
    struct scrub_nodes nodes;
    struct tc_buf why = {0};
    scrub_nodes_query(&w->env, w->catalog.addrs, w->catalog.addr_count, &nodes);
    if (scrub_owns_archive(&w->env, &nodes, &why) != TC_OK) {
        result->err = TC_EUNAVAILABLE;
        tc_buf_clear(&result->why);
        tc_buf_append_slice(&result->why, tc_buf_slice(&why));
        tc_buf_append_u8(&result->why, 0);
    }
    tc_buf_deinit(&why);
    scrub_nodes_deinit(&nodes);
}

/* ---- recording the result */

static tc_err write_result(struct round *r, const struct subject *s, const char *kind,
                           const ProtobufCMessage *message) {
    struct tc_buf data = {0};
    proto_append(&data, message);
    const struct system_record record = {tc_slice_str(kind), s->name, s->version + 1,
                                         tc_buf_slice(&data)};
    tc_err err = catalog_write(&r->work->catalog, &record, s->version);
    tc_buf_deinit(&data);
    return err;
}

/* Update the subject only if the record was written, because the backup may have been deleted. */
static tc_err record_backup(struct round *r, struct subject *s, const struct result *result,
                            uint64_t now_ms) {
    Tercet__Pb__BackupRecord *b = (Tercet__Pb__BackupRecord *)proto_dup(&s->backup->base);
    if (result->err == TC_OK) {
        b->verified_ms = now_ms;
        b->replan_ms = 0;
    } else if (b->damage[0] == 0) {
        b->replan_ms = now_ms + REPLAN_AFTER_MS;
    }
    b->checked_ms = now_ms;
    set_text(&b->damage, why_of(result));
    tc_err err = write_result(r, s, SYSTEM_KIND_BACKUP, &b->base);
    tercet__pb__backup_record__free_unpacked(err == TC_OK ? s->backup : b, NULL);
    s->backup = err == TC_OK ? b : s->backup;
    return err;
}

/* Return TC_ESTALE if the point has left the window: it may have been trimmed during the test. */
static tc_err check_in_window(struct round *r, const struct subject *s, uint64_t at_ms) {
    struct tc_arena arena = {0};
    Tercet__Pb__TableDescriptor *d;
    uint64_t first_ms = 0, last_ms = 0;
    const tc_err err = catalog_get_table(&r->work->catalog, s->table->name, &arena, &d);
    const bool inside = d && d->table_id == s->table->table_id &&
                        verify__window(d, r->work->env.wall_ms(r->work), &first_ms, &last_ms) &&
                        at_ms >= first_ms;
    tc_arena_deinit(&arena);
    return (err == TC_OK || err == TC_ENOTFOUND) && !inside ? TC_ESTALE : err;
}

static tc_err record_window(struct round *r, struct subject *s, const struct result *result,
                            uint64_t now_ms) {
    Tercet__Pb__WindowCheck *c = s->check;
    if (result->err != TC_OK)
        TC_TRY(check_in_window(r, s, result->at_ms));
    c->at_ms = result->at_ms;
    c->items = result->totals.items;
    c->checksum = result->totals.checksum;
    c->checked_ms = now_ms;
    c->verified_ms = result->err == TC_OK ? now_ms : c->verified_ms;
    set_text(&c->damage, why_of(result));
    return write_result(r, s, SYSTEM_KIND_WINDOW, &c->base);
}

static void log_result(const struct round *r, const struct subject *s, const struct result *result,
                       Tercet__Pb__ScrubState state) {
    static const char *const results[] = {"not_run", "restored", "damaged"};
    struct daemon_log *log = r->work->config.log;
    const char *backup = s->backup ? s->backup->name : "";
    daemon_metric_add_in(r->work->config.metrics->test_restores_total,
                         s->backup ? "backup" : "window", results[state], 1);
    if (state == TERCET__PB__SCRUB_STATE__SCRUB_DAMAGED)
        DAEMON_ERROR(log,
                     "test restore failed: table=%s backup=\"%s\" at_ms=%" PRIu64 " why=\"%s\"",
                     table_of(s), backup, result->at_ms, why_of(result));
    else if (state == TERCET__PB__SCRUB_STATE__SCRUB_NOT_RUN)
        DAEMON_WARN(
            log,
            "test restore did not finish and will be retried: table=%s backup=\"%s\" why=\"%s\"",
            table_of(s), backup, why_of(result));
}

/* Protobuf merges concatenated messages, so each result is appended as its own message. */
static void append_reply(const struct round *r, const struct subject *s,
                         const struct result *result, Tercet__Pb__ScrubState state) {
    Tercet__Pb__ScrubRunReply reply = TERCET__PB__SCRUB_RUN_REPLY__INIT;
    Tercet__Pb__ScrubRestore one = TERCET__PB__SCRUB_RESTORE__INIT, *all[] = {&one};
    struct tc_buf id = {0};
    tc_buf_append_slice(&id, s->name);
    tc_buf_append_u8(&id, 0);
    one.table = s->backup ? s->backup->table->name : s->table->name;
    if (s->backup) {
        one.backup = s->backup->name;
        one.backup_id = (char *)id.data;
    }
    one.state = state;
    one.why = (char *)result->why.data;
    one.items = result->totals.items;
    reply.restores = all;
    reply.n_restores = 1;
    proto_append(r->reply, &reply.base);
    tc_buf_deinit(&id);
}

void verify__test(struct round *r, struct subject *s) {
    struct result result = run_test_restore(r->work, s);
    const bool was_read = !(s->backup && schema_backup_is_incomplete(s->backup));
    if (was_read && r->work->store && restore_history_is_damage(result.err))
        confirm_damage(r->work, &result);
    Tercet__Pb__ScrubState state = result.err == TC_OK ? TERCET__PB__SCRUB_STATE__SCRUB_CLEAN
                                   : restore_history_is_damage(result.err)
                                       ? TERCET__PB__SCRUB_STATE__SCRUB_DAMAGED
                                       : TERCET__PB__SCRUB_STATE__SCRUB_NOT_RUN;
    uint64_t now_ms = r->work->env.wall_ms(r->work);
    tc_err recorded = TC_EUNAVAILABLE;
    if (state != TERCET__PB__SCRUB_STATE__SCRUB_NOT_RUN)
        recorded =
            s->backup ? record_backup(r, s, &result, now_ms) : record_window(r, s, &result, now_ms);
    if (recorded == TC_OK)
        verify__schedule(r, s);
    /* TC_ESTALE means that the backup or window is gone, or has a newer result. */
    if (recorded != TC_ESTALE && result.err != TC_ECLOSED)
        log_result(r, s, &result, state);
    bool known = s->backup ? s->backup->damage[0] : s->check->damage[0];
    if (r->reply && (recorded != TC_ESTALE || result.err == TC_OK || known))
        append_reply(r, s, &result, state);
    tc_buf_deinit(&result.why);
}
