#include "replicator/global/shares.h"

#include "base/assert.h"
#include "base/minmax.h"
#include "replicator/global/lease.h"
#include "replicator/global/link/checkpoint.h"
#include "replicator/global/table.h"

#include <inttypes.h>
#include <stdio.h>

/* ---- checkpoints */

struct record_name {
    char text[32];
};

static struct record_name checkpoint_name(uint64_t global_id, uint32_t member) {
    struct record_name name;
    (void)snprintf(name.text, sizeof name.text, "%016" PRIx64 "/%010" PRIu32, global_id, member);
    return name;
}

tc_err global__read_checkpoint(struct global_task *t, uint64_t global_id, uint32_t member,
                               struct global_stored_checkpoint *ret_stored) {
    const struct record_name name = checkpoint_name(global_id, member);
    ret_stored->checkpoint = NULL;
    TC_TRY(global__get_record(t, SYSTEM_KIND_LINK, name.text, &ret_stored->record));
    if (ret_stored->record.version != 0)
        ret_stored->checkpoint = proto_arena_unpack(
            &t->arena, &tercet__pb__link_checkpoint__descriptor, ret_stored->record.data);
    return TC_OK;
}

tc_err global__delete_checkpoints(struct global_task *t, uint64_t global_id) {
    const struct record_name first = checkpoint_name(global_id, 0),
                             last = checkpoint_name(global_id, UINT32_MAX);
    struct catalog_records records = {0};
    TC_TRY(global__read_records(t, SYSTEM_KIND_LINK, first.text, last.text, &records));
    for (size_t i = 0; i < records.count; i++)
        TC_TRY(global__delete_record(t, SYSTEM_KIND_LINK, &records.at[i]));
    return TC_OK;
}

tc_err global__save_checkpoints(struct global_task *t, struct global_table *table) {
    for (size_t i = 0; i < table->link_count; i++) {
        const struct global_share share = table->links[i].share;
        const Tercet__Pb__LinkCheckpoint *own =
            global_link_checkpoint(table->links[i].link, &t->arena);
        struct global_stored_checkpoint stored;
        TC_TRY(global__read_checkpoint(t, share.global_id, share.member, &stored));
        TC_TRY(global__update_record(
            t, &stored.record, &global_checkpoint_merge(stored.checkpoint, own, &t->arena)->base));
    }
    return TC_OK;
}

/* ---- shares */

/* Return false if this instance sends nothing to the member. */
static bool plan_share(const struct global_service *s, const Tercet__Pb__TableDescriptor *d,
                       uint32_t member, struct global_share *ret_share) {
    const Tercet__Pb__GlobalState *g = d->global;
    const Tercet__Pb__GlobalPeer *peer = schema_peer(g, member);
    if (peer == NULL || schema_member(g, member) == NULL || !global_state_replicates(g) ||
        peer->accepts_epoch != g->config->epoch)
        return false;
    *ret_share = (struct global_share){
        .table_id = d->table_id,
        .global_id = g->config->id,
        .epoch = g->config->epoch,
        .cut_ns = peer->cut_ns,
        .member = member,
        .fills = peer->donor == g->self,
        .part = global__rank(s, d->name, member),
        .parts = (uint32_t)min_u64(membership_count(&s->peers) + 1, max_u64(d->n_group_ids, 1)),
    };
    return ret_share->part < ret_share->parts;
}

/* Storage keys begin with a hash, so equal parts of the key space hold about equally many items. */
static void append_bound(uint32_t part, uint32_t parts, struct tc_buf *out) {
    if (part > 0 && part < parts)
        tc_buf_append_u64be(out, (UINT64_MAX / parts + 1) * part);
}

static void on_link_milestone(void *table) {
    global__table_announce(table);
}

static tc_err open_share(struct global_task *t, struct global_table *table,
                         const Tercet__Pb__GlobalState *g, const struct global_share *share) {
    struct global_stored_checkpoint stored;
    struct tc_buf start = {0}, end = {0};
    TC_TRY(global__read_checkpoint(t, share->global_id, share->member, &stored));
    if (t->service->stopping)
        return TC_OK;
    TC_ASSERT(table->working && share->part < share->parts);
    append_bound(share->part, share->parts, &start);
    append_bound(share->part + 1, share->parts, &end);
    const struct global_link_plan plan = {
        .table = table->name,
        .region = schema_member(g, share->member)->region,
        .table_id = share->table_id,
        .global_id = share->global_id,
        .epoch = share->epoch,
        .self = g->self,
        .fills = share->fills,
        .cut_ns = share->cut_ns,
        .start = tc_buf_slice(&start),
        .end = tc_buf_slice(&end),
        .notify = on_link_milestone,
        .arg = table,
    };
    table->links[table->link_count++] = (struct global_open_link){
        *share, global_link_open(t->service->links, &plan, stored.checkpoint)};
    tc_buf_deinit(&start);
    tc_buf_deinit(&end);
    return TC_OK;
}

static bool has_link(const struct global_table *table, uint32_t member) {
    for (size_t i = 0; i < table->link_count; i++)
        if (table->links[i].share.member == member)
            return true;
    return false;
}

tc_err global__update_shares(struct global_task *t, struct global_table *table,
                             const Tercet__Pb__TableDescriptor *d) {
    struct global_share share;
    for (size_t i = table->link_count; i-- > 0;) {
        struct global_open_link *open = &table->links[i];
        if (plan_share(t->service, d, open->share.member, &share) &&
            memcmp(&share, &open->share, sizeof share) == 0)
            continue;
        global_link_close(open->link);
        *open = table->links[--table->link_count];
    }
    for (size_t i = 0; i < d->global->n_peers; i++) {
        const uint32_t member = d->global->peers[i]->member;
        if (!has_link(table, member) && plan_share(t->service, d, member, &share))
            TC_TRY(open_share(t, table, d->global, &share));
    }
    return TC_OK;
}
