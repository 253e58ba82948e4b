/* Finds a group's replicas, and reads its log from the one that is disturbed least. */
#include "streams/serve/source.h"

enum {
    PAGE_BYTES = 1 << 20,
    AVOID_MS = 10000,
};

/* The members that were asked, and those among them that lack the entry or the group. */
struct survey {
    struct stream_replicas tried, trimmed, absent;
};

static bool contains(const struct stream_replicas *set, const Tercet__Pb__Member *m) {
    for (size_t i = 0; i < set->count; i++)
        if (set->ids[i] == m->replica_id)
            return true;
    return false;
}

/* Returns false if the set is full or already has the member. */
static bool insert(struct stream_replicas *set, const Tercet__Pb__Member *m) {
    if (set->count == STREAM_REPLICAS_MAX || contains(set, m))
        return false;
    set->ids[set->count++] = m->replica_id;
    return true;
}

static tc_err read_placement(struct stream_task *t, uint64_t group_id,
                             Tercet__Pb__Partition **ret_partition) {
    struct system_record record;
    TC_TRY(stream__get_placement(t, group_id, &record));
    if (record.version != 0)
        *ret_partition = tercet__pb__partition__unpack(NULL, record.data.len, record.data.data);
    return TC_OK;
}

/* A new group has no placement record yet, but it is on the stores of its parent. */
static tc_err locate_group(struct stream_task *t, const struct stream_fetch *f) {
    Tercet__Pb__Partition *p = NULL;
    TC_TRY(read_placement(t, f->group->id, &p));
    if (p == NULL && f->shard->parent_group_id != 0)
        TC_TRY(read_placement(t, f->shard->parent_group_id, &p));
    stream_cache_set_partition(f->group, p);
    return TC_OK;
}

/* Lower is better. */
static int rank_of(const struct stream_task *t, const struct stream_fetch *f,
                   const Tercet__Pb__Member *m) {
    const bool avoided = contains(&f->group->avoided, m);
    const bool leads = m->replica_id == f->group->partition->leader_replica_id;
    const bool remote = strcmp(m->zone, t->service->options.zone) != 0;
    return 4 * avoided + 2 * (leads != f->leader_only) + remote;
}

static const Tercet__Pb__Member *choose_member(const struct stream_task *t,
                                               const struct stream_fetch *f,
                                               const struct stream_replicas *tried) {
    const Tercet__Pb__Partition *p = f->group->partition;
    const Tercet__Pb__Member *best = NULL;
    for (size_t i = 0; p && i < p->n_members; i++) {
        const Tercet__Pb__Member *m = p->members[i];
        if (!contains(tried, m) && (best == NULL || rank_of(t, f, m) < rank_of(t, f, best)))
            best = m;
    }
    return best;
}

static tc_err take_page(struct stream_fetch *f, const Tercet__Pb__ReadLogReply *reply) {
    struct archive_segment run = {.group_id = f->group->id,
                                  .first = f->first,
                                  .chain_before = reply->chain_before,
                                  .entries = proto_slice(reply->entries)};
    struct archive_entry e;
    for (struct tc_slice rest = run.entries; archive_entry_next(&rest, &e);) {
        run.last = e.index;
        run.chain_after = e.chain;
    }
    TC_TRY(archive_entries_check(&run, NULL));
    f->page.first = run.first;
    f->page.last = run.last;
    f->page.chain_before = run.chain_before;
    tc_buf_append_slice(&f->page.entries, run.entries);
    return TC_OK;
}

static tc_err take_reply(struct stream_fetch *f, const Tercet__Pb__ReadLogReply *reply) {
    f->head = (struct stream_head){.last = reply->last,
                                   .last_chain = reply->last_chain,
                                   .generation = paxos_ballot_generation(reply->last_ballot),
                                   .archived = reply->archived,
                                   .trimmed = reply->trimmed,
                                   .current = reply->current ||
                                              TC_MUTANT("stream-polls-isolated-follower"),
                                   .sealed = reply->sealed,
                                   .settled = reply->captures_settled};
    TC_TRY(capture_row_decode(proto_slice(reply->capture_row), &f->head.row));
    /* A recovery may have dropped the positions at which the shard starts and ends. */
    const bool recovered = f->head.generation > f->shard->generation;
    if (f->head.generation < f->shard->generation ||
        (!recovered && reply->last < f->shard->after_index))
        return TC_EBUSY;
    if (reply->entries.len > 0)
        return take_page(f, reply);
    if (!f->head.current)
        return TC_EUNAVAILABLE;
    const bool exists = f->first <= reply->last || (!recovered && f->first < f->shard->last_index);
    return f->first != 0 && exists ? TC_EBUSY : TC_OK;
}

static tc_err ask_member(struct stream_task *t, struct stream_fetch *f,
                         const Tercet__Pb__Member *member) {
    Tercet__Pb__ReadLogRequest request = TERCET__PB__READ_LOG_REQUEST__INIT;
    struct stream_group *g = f->group;
    struct tc_buf packed = {0};
    request.group_id = g->id;
    request.first = f->first;
    request.max_bytes = PAGE_BYTES;
    request.leader_only = f->leader_only;
    tc_err err = t->env->read_log(t->user, member, &request, &packed);
    Tercet__Pb__ReadLogReply *reply =
        tercet__pb__read_log_reply__unpack(NULL, packed.len, packed.data);
    tc_buf_deinit(&packed);
    if (reply == NULL)
        return TC_ECORRUPT;
    if (reply->partition && (g->partition == NULL || g->partition->group_id != g->id ||
                             reply->partition->epoch >= g->partition->epoch)) {
        stream_cache_set_partition(g, reply->partition);
        reply->partition = NULL;
    }
    if (err == TC_OK)
        err = take_reply(f, reply);
    else if (err == TC_ESTALE)
        stream__note_resumption(f, reply->trimmed + 1);
    tercet__pb__read_log_reply__free_unpacked(reply, NULL);
    return err;
}

/* Ask the members that have not been tried yet. */
static tc_err ask_members(struct stream_task *t, struct stream_fetch *f, struct survey *survey) {
    struct stream_replicas *tried = &survey->tried;
    struct stream_group *g = f->group;
    tc_err result = TC_EUNAVAILABLE;
    for (const Tercet__Pb__Member *m; (m = choose_member(t, f, tried)) && insert(tried, m);) {
        m = stream__copy(t, &m->base);
        tc_err err = ask_member(t, f, m);
        if (err == TC_OK)
            return TC_OK;
        if (err == TC_ENOTFOUND)
            (void)insert(&survey->absent, m);
        if (err == TC_ESTALE) {
            (void)insert(&survey->trimmed, m);
            result = err;
        } else if (err != TC_ENOTLEADER && err != TC_EBUSY) {
            (void)insert(&g->avoided, m);
            g->avoided_until_ms = stream__mono_ms(t) + AVOID_MS;
        }
    }
    return result;
}

static void weigh_survey(struct stream_fetch *f, const struct survey *survey) {
    const Tercet__Pb__Partition *p = f->group->partition;
    const size_t count = p ? p->n_members : 0;
    size_t trimmed = 0, absent = 0;
    for (size_t i = 0; i < count; i++) {
        trimmed += contains(&survey->trimmed, p->members[i]);
        absent += contains(&survey->absent, p->members[i]);
    }
    f->dropped = 2 * trimmed > count || trimmed + absent == count;
    f->deleted = absent == count && (p == NULL || p->group_id == f->group->id);
}

tc_err stream__fetch_from_replicas(struct stream_task *t, struct stream_fetch *f) {
    struct survey survey = {0};
    if (stream__mono_ms(t) >= f->group->avoided_until_ms)
        f->group->avoided.count = 0;
    tc_err err = f->relocate ? TC_EUNAVAILABLE : ask_members(t, f, &survey);
    if (err == TC_EUNAVAILABLE) {
        TC_TRY(locate_group(t, f));
        err = ask_members(t, f, &survey);
    }
    weigh_survey(f, &survey);
    return err;
}
