#include "shell_follow.h"

#include "base/minmax.h"
#include "core/item/item.h"
#include "proto/arena.h"
#include "proto/bytes.h"
#include "proto/methods.h"
#include "rpc/target.h"

enum {
    CHANGES_DEADLINE_MS = 800,
    RELOADS_MAX = 3, /* in one round, if the journal has moved on during each */
};

static tc_err put_record(struct shell_observer *o, enum model_kind kind,
                         const struct system_record *r) {
    tc_err err = model_put(&o->model, kind, r);
    if (err != TC_OK)
        DAEMON_ERROR(o->log,
                     "a system record is damaged, so nothing is planned; run tercet scrub: "
                     "kind=%s name=\"%.*s\"",
                     model_kind_name(kind), TC_SLICE_ARGS(r->name));
    return err;
}

/* ---- reading everything */

/* Read the records that follow the name in `after`, and advance it. */
static tc_err reload_page(struct shell_observer *o, enum model_kind kind, struct tc_buf *after,
                          bool *ret_more) {
    struct tc_arena arena = {0};
    struct catalog_records page = {0};
    tc_err err = catalog_read_page(o->system, model_kind_name(kind), tc_buf_slice(after), &arena,
                                   &page, ret_more);
    if (err == TC_OK && *ret_more)
        err = page.count ? system_page_next(after, page.at[page.count - 1].name) : TC_ECORRUPT;
    for (size_t i = 0; err == TC_OK && i < page.count; i++) {
        daemon_metric_add(o->metrics->read_bytes_total, page.at[i].name.len + page.at[i].data.len);
        err = put_record(o, kind, &page.at[i]);
    }
    tc_arena_deinit(&arena);
    return err;
}

/* Read the kinds before `end`. */
static tc_err reload(struct shell_observer *o, enum model_kind end, uint64_t now_ns) {
    for (enum model_kind kind = 0; kind < end; kind++) {
        struct tc_buf after = {0};
        tc_err err = TC_OK;
        model_reload_begin(&o->model, kind);
        for (bool more = true; more && err == TC_OK;)
            err = reload_page(o, kind, &after, &more);
        tc_buf_deinit(&after);
        TC_TRY(err);
        model_reload_end(&o->model, kind);
    }
    if (end < MODEL_KINDS)
        return TC_OK;
    daemon_metric_add(o->metrics->reloads_total, 1);
    o->model.loaded = true;
    o->loaded_ns = now_ns;
    return TC_OK;
}

/* ---- reading changes */

static tc_err apply_change(struct shell_observer *o, const Tercet__Pb__SystemChange *change) {
    struct tc_slice item = proto_slice(change->item);
    for (enum model_kind kind = 0; kind < MODEL_KINDS; kind++) {
        struct tc_slice name = system_key_name(proto_slice(change->key), model_kind_name(kind));
        struct system_record r;
        if (name.len == 0)
            continue;
        o->received_count += kind != MODEL_LEASE;
        if (item.len == 0) {
            model_delete(&o->model, kind, name);
            return TC_OK;
        }
        TC_TRY(item_check(item));
        TC_TRY(system_decode(item, &r));
        return put_record(o, kind, &r);
    }
    return TC_OK;
}

static tc_err call_leader(const struct shell_observer *o, struct tc_buf *ret_response) {
    Tercet__Pb__SystemChangesRequest request = TERCET__PB__SYSTEM_CHANGES_REQUEST__INIT;
    const struct catalog *c = o->system;
    request.index = o->position.index;
    request.chain = o->position.chain;
    tc_buf_clear(ret_response);
    return proto_call(rpc_target(c->rpc, c->addrs[c->leader_index], CHANGES_DEADLINE_MS),
                      RPC_STORAGE_SYSTEM_CHANGES, &request.base, ret_response);
}

/* If the call fails, an ordinary read makes the catalog find the leader. */
static tc_err fetch_changes(struct shell_observer *o, struct tc_arena *arena,
                            const Tercet__Pb__SystemChangesReply **ret_reply) {
    struct tc_buf response = {0};
    struct system_record lease;
    tc_err err = call_leader(o, &response);
    if (err != TC_OK) {
        err = catalog_get(o->system, SYSTEM_KIND_LEASE, TC_SLICE_LIT("autoadmin"), arena, &lease);
        err = err == TC_OK ? call_leader(o, &response) : err;
    }
    daemon_metric_add(o->metrics->read_bytes_total, response.len);
    *ret_reply = proto_arena_unpack(arena, &tercet__pb__system_changes_reply__descriptor,
                                    tc_buf_slice(&response));
    tc_buf_deinit(&response);
    return err == TC_OK && *ret_reply == NULL ? TC_ECORRUPT : err;
}

/* A reload sees each record as of some time after `reply`. Replaying the changes from there on
 * makes the copy consistent. */
static tc_err apply_reply(struct shell_observer *o, const Tercet__Pb__SystemChangesReply *reply,
                          uint64_t now_ns) {
    o->position = (struct system_position){0};
    if (reply->lost) {
        o->received_count++;
        TC_TRY(reload(o, MODEL_KINDS, now_ns));
    }
    for (size_t i = 0; i < reply->n_changes; i++)
        TC_TRY(apply_change(o, reply->changes[i]));
    o->position = (struct system_position){reply->index, reply->chain};
    return TC_OK;
}

static tc_err catch_up(struct shell_observer *o, uint64_t now_ns) {
    for (unsigned reloads = 0; reloads < RELOADS_MAX;) {
        struct tc_arena arena = {0};
        const Tercet__Pb__SystemChangesReply *reply;
        tc_err err = fetch_changes(o, &arena, &reply);
        if (err == TC_OK)
            err = apply_reply(o, reply, now_ns);
        bool done = err != TC_OK || (!reply->lost && !reply->more);
        reloads += !done && reply->lost;
        tc_arena_deinit(&arena);
        if (done)
            return err;
    }
    return TC_EBUSY;
}

/* Read everything between two catch-ups. If nothing was written in between, the reload must not
 * have found anything new. */
static tc_err audit(struct shell_observer *o, uint64_t now_ns) {
    uint64_t received = o->received_count, changes = o->model.record_changes;
    TC_TRY(reload(o, MODEL_KINDS, now_ns));
    TC_TRY(catch_up(o, now_ns));
    if (o->received_count != received || o->model.record_changes == changes)
        return TC_OK;
    daemon_metric_add(o->metrics->corrections_total, 1);
    DAEMON_ERROR(
        o->log,
        "the copy of the system records was wrong and has been corrected; please report this bug");
    return TC_OK;
}

bool shell_follow(struct shell_observer *o, bool all, uint64_t now_ns) {
    const struct model *m = &o->model;
    tc_err err = catch_up(o, now_ns);
    if (err == TC_EUNSUPPORTED) {
        o->position = (struct system_position){0};
        return reload(o, all ? MODEL_KINDS : MODEL_LEASE + 1, now_ns) == TC_OK;
    }
    uint64_t records = m->group_count + m->records[MODEL_TABLE].count;
    uint64_t audit_ms = max_u64(SHELL_AUDIT_MS, records * SHELL_AUDIT_RECORD_MS);
    if (err == TC_OK && now_ns - o->loaded_ns >= audit_ms * 1000000u)
        err = audit(o, now_ns);
    return err == TC_OK;
}
