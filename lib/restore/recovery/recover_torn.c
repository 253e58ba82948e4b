#include "restore/recovery/recover_torn.h"

#include "base/assert.h"
#include "base/hash.h"
#include "engine/archive/tails.h"
#include "env/posix/millis.h"
#include "proto/bytes.h"
#include "restore/recovery/offline_node.h"
#include "restore/writer/writer.h"
#include "rpc/unary.h"
#include "scrub/run/owner.h"

#include <inttypes.h>
#include <string.h>

enum {
    ELECTION_WAIT_MS = 5000,
    ARCHIVE_WAIT_MS = 60000,
    CLOCK_SKEW_MS = 500, /* the search must include the writes that precede it */
    LOG_AHEAD_MS_MAX = 2000,
    UNDO_WINDOW = 32,
    PROGRESS_TABLES = 50,
    PROGRESS_BYTES = 256 << 20,
};

/* ---- access to the nodes */

/* Lost nodes would delay every query. */
static tc_err call_node(void *user, const char *addr, const char *method, struct tc_slice request,
                        uint32_t deadline_ms, struct tc_buf *ret_reply) {
    const struct cluster *c = ((struct recover_torn *)user)->cluster;
    for (size_t i = 0; i < c->storage_count; i++)
        if (c->reports[i] && strcmp(c->storage[i], addr) == 0)
            return rpc_unary_wait(c->rpc, addr, method, request, deadline_ms, ret_reply);
    return TC_EUNAVAILABLE;
}

static bool sleep_and_continue(void *user, uint32_t ms) {
    (void)user;
    posix_sleep_ms(ms);
    return true;
}

static bool show_progress(void *user, uint64_t bytes) {
    struct recover_torn *r = user;
    r->read_bytes += bytes;
    if (r->read_bytes % PROGRESS_BYTES < bytes)
        recovery_note(r->reporter, "%" PRIu64 " MB of the archive read", r->read_bytes >> 20);
    return true;
}

static tc_err query_nodes(void *user, struct scrub_nodes *ret_nodes) {
    const struct recover_torn *r = user;
    scrub_nodes_query(&r->env, r->cluster->storage, r->cluster->storage_count, ret_nodes);
    return TC_OK;
}

/* Consumes `why`. */
static bool report_result(const struct recover_torn *r, tc_err err, const char *action,
                          struct tc_buf *why) {
    if (why->len == 0)
        tc_buf_append_str(why, tc_err_text(err));
    if (err != TC_OK)
        recovery_error(r->reporter, "cannot %s the transactions: %.*s", action,
                       TC_SLICE_ARGS(tc_buf_slice(why)));
    tc_buf_deinit(why);
    return err == TC_OK;
}

/* ---- finding */

static bool has_transactions(const Tercet__Pb__TableDescriptor *d) {
    return d->status != TERCET__PB__TABLE_STATUS__TABLE_CREATING &&
           d->status != TERCET__PB__TABLE_STATUS__TABLE_DELETING &&
           !tc_slice_has_prefix(tc_slice_str(d->name), TC_SLICE_LIT(SYSTEM_TABLE_PREFIX));
}

static tc_err list_tables(struct recover_torn *r) {
    struct torn_search *s = &r->search;
    struct groups groups = {0};
    (void)cluster_request_reports(r->cluster);
    groups_of(r->cluster, &groups);
    const tc_err err = records_open(&r->records, r->cluster, &groups);
    groups_free(&groups);
    TC_TRY(err);
    struct catalog_tables all;
    TC_TRY(catalog_decode_tables(&r->records.tables, &r->records.arena, &all));
    s->tables = all.at;
    for (size_t i = 0; i < all.count; i++)
        if (has_transactions(all.at[i]))
            s->tables[s->table_count++] = all.at[i];
    return TC_OK;
}

/* The search ends at the local time. Entries of a log that is ahead of it would seem lost. */
static tc_err check_log_time(void *user, size_t table, uint64_t newest_ms, struct tc_buf *why) {
    const struct recover_torn *r = user;
    const uint64_t now_ms = posix_wall_ms();
    if ((table + 1) % PROGRESS_TABLES == 0)
        recovery_note(r->reporter, "%zu of %zu tables archived", table + 1, r->search.table_count);
    if (newest_ms <= now_ms + LOG_AHEAD_MS_MAX)
        return TC_OK;
    tc_buf_printf(
        why,
        "the log of %s is %" PRIu64
        " s ahead of this machine's clock; correct the clock, or wait that long if it is right",
        r->search.tables[table]->name, (newest_ms - now_ms) / 1000);
    return TC_EUNAVAILABLE;
}

static uint32_t plan_id_of(const struct torn *t) {
    uint64_t id = 0;
    for (size_t i = 0; i < t->found_count; i++) {
        for (size_t k = 0; k < t->found[i]->part_count; k++)
            id += t->found[i]->parts[k].rewritten_ns;
        id = tc_hash64(tc_slice(t->found[i]->txid, TXN_ID_BYTES), id);
    }
    return (uint32_t)id;
}

bool recover_torn_find(struct recover_torn *r, uint64_t since_ms) {
    struct tc_buf why = {0};
    recover_torn_deinit(r);
    if (since_ms > posix_wall_ms() + LOG_AHEAD_MS_MAX) {
        tc_buf_append_str(
            &why, "the time is in the future; give it in UTC, and check this machine's clock");
        return report_result(r, TC_EINVAL, "check", &why);
    }
    r->env = (struct scrub_env){.ask = call_node,
                                .pause = sleep_and_continue,
                                .on_read = show_progress,
                                .user = r,
                                .store = r->archive,
                                .tails = archive_tails_new(r->archive),
                                .election_wait_ms = ELECTION_WAIT_MS,
                                .archive_wait_ms = ARCHIVE_WAIT_MS};
    r->search = (struct torn_search){
        .env = &r->env, .nodes = &r->nodes, .since_ms = since_ms, .on_archived = check_log_time};
    tc_err err = list_tables(r);
    if (err == TC_OK)
        err = query_nodes(r, &r->nodes);
    if (err == TC_OK)
        err = scrub_owns_archive(&r->env, &r->nodes, &why);
    r->search.until_ms = posix_wall_ms() + CLOCK_SKEW_MS;
    posix_sleep_ms(CLOCK_SKEW_MS);
    if (err == TC_OK)
        err = torn_search_run(&r->search, &why);
    r->plan_id = plan_id_of(&r->search.result);
    return report_result(r, err, "check", &why);
}

const Tercet__Pb__TableDescriptor *recover_torn_table(const struct recover_torn *r,
                                                      uint64_t table_id) {
    size_t i = 0;
    while (i < r->search.table_count && r->search.tables[i]->table_id != table_id)
        i++;
    TC_ASSERT(i < r->search.table_count);
    return r->search.tables[i];
}

void recover_torn_deinit(struct recover_torn *r) {
    torn_deinit(&r->search.result);
    scrub_nodes_deinit(&r->nodes);
    archive_tails_free(r->env.tails);
    records_close(&r->records);
    *r = (struct recover_torn){
        .cluster = r->cluster, .archive = r->archive, .reporter = r->reporter};
}

/* ---- undoing */

static bool may_send(void *user) {
    (void)user;
    return true;
}

static tc_err check_response(void *user, const struct bulk_put *put, tc_err result,
                             const Tercet__Pb__ItemReply *reply) {
    const struct recover_torn *r = user;
    if (result != TC_OK)
        recovery_error(r->reporter,
                       "%s has rejected an item's earlier value: %s. The undo is incomplete: "
                       "remove the cause, and run it again",
                       recover_torn_table(r, put->index)->name, reply->message);
    return result;
}

static tc_err undo_item(struct bulk_writer *w, const struct torn_item *item) {
    Tercet__Pb__ItemRequest request = TERCET__PB__ITEM_REQUEST__INIT;
    uint8_t id[ENTRY_REQUEST_ID_BYTES];
    torn_undo_id(item, (uint32_t)offline_node_random(NULL), id);
    request.request_id = proto_bytes(tc_slice(id, sizeof id));
    request.op =
        item->before.len ? TERCET__PB__ITEM_OP__ITEM_PUT : TERCET__PB__ITEM_OP__ITEM_DELETE;
    request.key = proto_bytes(tc_buf_slice(&item->key));
    request.item = proto_bytes(tc_buf_slice(&item->before));
    return bulk_writer_add(w, &(struct bulk_put){.index = item->table_id, .request = &request});
}

static tc_err undo_table(struct recover_torn *r, uint64_t table_id) {
    struct bulk_writer *w = bulk_writer_new(&(struct bulk_writer_config){.rpc = r->cluster->rpc,
                                                                         .table_id = table_id,
                                                                         .window = UNDO_WINDOW,
                                                                         .may_send = may_send,
                                                                         .query_nodes = query_nodes,
                                                                         .done = check_response,
                                                                         .user = r});
    struct tc_slice name;
    void *item;
    tc_err err = TC_OK;
    for (size_t at = 0; err == TC_OK && tc_map_next(&r->search.result.items, &at, &name, &item);)
        if (((struct torn_item *)item)->table_id == table_id)
            err = undo_item(w, item);
    if (err == TC_OK)
        err = bulk_writer_drain(w);
    bulk_writer_free(w);
    return err;
}

/* Nothing is written unless all earlier values can be read. */
bool recover_torn_undo(struct recover_torn *r, struct tc_fs *fs, const char *directory) {
    struct tc_buf why = {0};
    tc_err err = TC_OK;
    r->env.fs = fs;
    r->env.dir = directory;
    for (size_t i = 0; err == TC_OK && i < r->search.table_count; i++)
        err = torn_search_read_items(&r->search, r->search.tables[i], &why);
    for (size_t i = 0; err == TC_OK && i < r->search.table_count; i++)
        err = undo_table(r, r->search.tables[i]->table_id);
    return report_result(r, err, "undo", &why);
}
