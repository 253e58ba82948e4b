#include "recover_transactions.h"

#include "base/minmax.h"
#include "cli/common/archive_url.h"
#include "cli/common/root_key.h"
#include "cli/status/status.h"
#include "cluster/emit/emit.h"
#include "core/key/key.h"
#include "restore/recovery/offline_node.h"
#include "restore/recovery/recover_torn.h"
#include "restore/recovery/restore_time.h"
#include "schema/keys.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define MS_NS   UINT64_C(1000000)
#define COMMAND "    tercet recover --transactions %" PRIu64
#define ACCEPT  "    tercet recover --accept-transactions\n\n"

enum {
    PLAN_ID_BYTES = 12,
};

/* ---- output */

/* On the command line, a second stands for its end. */
static uint64_t second_before(uint64_t ms) {
    return ms < 2000 ? 1 : (ms + 1) / 1000 - 1;
}

void recover_transactions_remind(uint64_t since_ms) {
    fprintf(stderr,
            "tercet recover: warning: transactions may be applied in part, and were not checked. "
            "When all groups serve and are archived, run this where the archive is "
            "accessible:\n\n" COMMAND "\n\n",
            second_before(since_ms));
}

static const char *plan_id_text(const struct recover_torn *r, char text[PLAN_ID_BYTES]) {
    (void)snprintf(text, PLAN_ID_BYTES, "%08" PRIx32, r->plan_id);
    return text;
}

/* Print to `text`, or as JSON if that is NULL. */
static void print_part(const struct recover_torn *r, const struct torn_part *p, FILE *text) {
    static const char *const names[] = {
        [TORN_APPLIED] = "applied", [TORN_MISSING] = "missing", [TORN_UNKNOWN] = "unknown"};
    const Tercet__Pb__TableDescriptor *d = recover_torn_table(r, p->table_id);
    struct tc_buf key = {0};
    char time[RESTORE_TIME_BYTES];
    key_append_text(&key, tc_buf_slice(&p->key), schema_key_type(d->keys[d->n_keys - 1]));
    if (text) {
        fprintf(text, "    %s  %s  %.*s", names[p->state], d->name,
                TC_SLICE_ARGS(tc_buf_slice(&key)));
        if (p->rewritten_ns != 0)
            fprintf(text, "  (written again at %s)",
                    restore_time_text(p->rewritten_ns / MS_NS, time));
        fprintf(text, "\n");
    } else {
        emit_object(NULL);
        emit_text("table", d->name);
        emit_slice("key", tc_buf_slice(&key));
        if (p->state == TORN_UNKNOWN)
            emit_null("applied");
        else
            emit_bool("applied", p->state == TORN_APPLIED);
        if (p->rewritten_ns != 0)
            emit_uint("rewritten_ms", p->rewritten_ns / MS_NS);
        emit_end();
    }
    tc_buf_deinit(&key);
}

/* The document has all keys of a recovery plan, because it can take the place of one. */
static void print_json(const struct recover_torn *r) {
    const struct torn *t = &r->search.result;
    char id[PLAN_ID_BYTES];
    emit_object(NULL);
    emit_text("plan", plan_id_text(r, id));
    emit_bool("possible", t->found_count > 0 && !t->has_unknown_part);
    emit_uint_array("groups", NULL, 0);
    emit_uint_array("gone", NULL, 0);
    emit_bool("complete", !r->search.is_partial);
    emit_uint("since_ms", r->search.since_ms);
    emit_array("transactions");
    for (size_t i = 0; i < t->found_count; i++) {
        emit_object(NULL);
        emit_uint("time_ms", t->found[i]->time_ns / MS_NS);
        emit_bool("torn", t->found[i]->is_torn);
        emit_array("items");
        for (size_t k = 0; k < t->found[i]->part_count; k++)
            print_part(r, &t->found[i]->parts[k], /* text= */ NULL);
        emit_end();
        emit_end();
    }
    emit_end();
    emit_end();
}

static bool is_pending_check(const struct recover_transactions_options *o) {
    return o->pending.version != 0 && o->since_ms == o->pending.since_ms;
}

static void print_undo(const struct recover_torn *r, const struct recover_transactions_options *o,
                       FILE *to) {
    char id[PLAN_ID_BYTES];
    if (r->search.result.has_unknown_part) {
        fprintf(to, "They cannot be undone, because the logs may not show all of their items. "
                    "Correct the items yourself.\n");
        return;
    }
    fprintf(to,
            "Correct their items yourself, or undo all of these transactions. That returns %zu "
            "items to their earlier values, and discards every later write to them:\n\n",
            r->search.result.items.count);
    if (is_pending_check(o))
        fprintf(to, "    tercet recover");
    else
        fprintf(to, COMMAND, second_before(o->since_ms));
    fprintf(to, " --apply %s\n\n", plan_id_text(r, id));
}

static void print_text(const struct recover_torn *r, const struct recover_transactions_options *o,
                       FILE *to) {
    const struct torn *t = &r->search.result;
    char time[RESTORE_TIME_BYTES];
    size_t torn = 0;
    if (t->found_count == 0 && r->search.since_ms <= TORN_MARGIN_NS / MS_NS) {
        fprintf(to, "Every transaction is applied completely or not at all\n");
        return;
    }
    if (t->found_count == 0) {
        fprintf(to, "Every transaction since %s is applied completely or not at all\n",
                restore_time_text(r->search.since_ms, time));
        return;
    }
    for (size_t i = 0; i < t->found_count; i++) {
        const struct torn_transaction *x = t->found[i];
        torn += x->is_torn;
        fprintf(to, "%s  %s\n", restore_time_text(x->time_ns / MS_NS, time),
                x->is_torn ? "applied in part" : "complete, but builds on one of the above");
        for (size_t k = 0; k < x->part_count; k++)
            print_part(r, &x->parts[k], to);
    }
    fprintf(to, "\n%zu transactions are applied in part, and %zu later ones build on them. ", torn,
            t->found_count - torn);
    print_undo(r, o, to);
}

/* Another region returns lost writes as single items, which the search cannot attribute. */
static void warn_of_global_table(const struct recover_torn *r) {
    const struct torn *t = &r->search.result;
    for (size_t i = 0; i < t->found_count; i++)
        for (size_t k = 0; k < t->found[i]->part_count; k++) {
            const struct torn_part *p = &t->found[i]->parts[k];
            if (p->state == TORN_MISSING && recover_torn_table(r, p->table_id)->global) {
                recovery_error(r->reporter,
                               "warning: read the missing items of global tables first. If another "
                               "region has sent them back, their transactions are complete, and an "
                               "undo would tear them in every region");
                return;
            }
        }
}

/* ---- the command */

static bool undo_in_scratch_directory(struct recover_torn *r, const char *parent) {
    char path[TC_FS_PATH_MAX];
    struct posix_fs fs;
    posix_fs_init(&fs);
    (void)snprintf(path, sizeof path, "%s/tercet-recover-%016" PRIx64, parent,
                   offline_node_random(NULL));
    const mode_t mask = umask(077);
    const tc_err err = tc_fs_mkdir(&fs.fs, path);
    (void)umask(mask);
    if (err != TC_OK) {
        recovery_error(r->reporter, "cannot create %s: %s; choose another --directory", path,
                       tc_err_text(err));
        return false;
    }
    const bool is_done = recover_torn_undo(r, &fs.fs, path);
    TC_IGNORE(tc_fs_unlink(&fs.fs, path)); /* at worst, an empty directory remains */
    return is_done;
}

/* Clients may build on an item until it is undone, so the logs are searched again afterwards. */
static bool apply_plan(struct recover_torn *r, const struct recover_transactions_options *o) {
    char id[PLAN_ID_BYTES];
    if (strcmp(plan_id_text(r, id), o->apply) != 0) {
        recovery_error(r->reporter,
                       "%s is not the current plan, so nothing was changed. If clients keep "
                       "writing these items, stop them first",
                       o->apply);
        return true;
    }
    if (r->search.result.has_unknown_part) {
        recovery_error(r->reporter,
                       "nothing was changed, because the logs do not show whether some items were "
                       "written. Give an earlier time, or correct the items yourself");
        return true;
    }
    if (!undo_in_scratch_directory(r, o->directory ? o->directory : "/var/tmp"))
        return false;
    recovery_note(r->reporter, "%zu transactions undone, in %zu items",
                  r->search.result.found_count, r->search.result.items.count);
    return recover_torn_find(r, o->since_ms);
}

static bool find_and_print(struct recover_torn *r, const struct recover_transactions_options *o) {
    char time[RESTORE_TIME_BYTES];
    if (!o->json)
        recovery_note(r->reporter, "Checking the transactions in the archived logs");
    if (!recover_torn_find(r, o->since_ms) ||
        (o->apply && r->search.result.found_count > 0 && !apply_plan(r, o)))
        return false;
    if (o->json && !o->follows_recovery)
        print_json(r);
    else
        print_text(r, o, o->json ? stderr : stdout);
    (void)fflush(stdout);
    if (r->search.is_partial)
        recovery_error(
            r->reporter,
            "the check is incomplete: some logs from before %s were trimmed, or belong to a "
            "deleted table. If earlier writes were lost, verify their transactions yourself",
            restore_time_text(r->search.since_ms, time));
    warn_of_global_table(r);
    return true;
}

/* Return NULL unless the daemons report an archive that may be accessible here. */
static const char *discover_archive(const struct cluster *c, struct status *daemons) {
    const char *url = status_gather(c, daemons) ? archive_find_url(daemons) : NULL;
    if (url == NULL || url[0] == 0)
        return NULL;
    return strncmp(url, "dir:", strlen("dir:")) != 0 || access(url + strlen("dir:"), R_OK) == 0
               ? url
               : NULL;
}

static enum recover_check conclude(const struct recover_torn *r,
                                   const struct recover_transactions_options *o, bool is_checked) {
    if (is_checked && r->search.result.found_count == 0 && !r->search.is_partial) {
        const bool covers =
            o->pending.version != 0 &&
            r->search.since_ms <= max_u64(o->pending.since_ms, TORN_MARGIN_NS / MS_NS);
        return !covers || recover_pending_clear(r->cluster, r->reporter, o->pending)
                   ? RECOVER_CHECK_PASSED
                   : RECOVER_CHECK_FAILED;
    }
    if (!is_checked && (o->follows_recovery || is_pending_check(o)))
        recover_transactions_remind(o->since_ms);
    if (o->pending.version != 0)
        fprintf(stderr, "`tercet recover` repeats this check until it passes. To keep the items as "
                        "they are, run:\n\n" ACCEPT);
    return is_checked ? RECOVER_CHECK_FAILED : RECOVER_CHECK_NO_RESULT;
}

enum recover_check recover_transactions(struct cluster *c,
                                        const struct recover_transactions_options *o,
                                        const struct recovery_reporter *reporter) {
    struct recover_torn r = {.cluster = c, .reporter = reporter};
    struct status daemons = {0};
    struct crypto_root *root = NULL;
    struct daemon_archive access = {0};
    (void)fflush(stdout); /* the search may be long, and may be interrupted */
    const char *url = o->archive ? o->archive : discover_archive(c, &daemons);
    bool is_open = url && cli_root_key_open(o->root_key, c->config, c->local_directory, &root);
    if (is_open) {
        daemon_archive_init(&access, url, root);
        access.is_shared = true;
        access.must_exist = true;
        is_open = daemon_archive_open(&access, &r.archive) == TC_OK;
    }
    if (!is_open)
        recovery_error(reporter, "the archive is not accessible; run this command where an "
                                 "archiver runs, or give --archive and its credentials");
    const enum recover_check result = conclude(&r, o, is_open && find_and_print(&r, o));
    recover_torn_deinit(&r);
    objstore_free(r.archive);
    daemon_archive_deinit(&access);
    crypto_root_free(root);
    status_deinit(&daemons);
    return result;
}
