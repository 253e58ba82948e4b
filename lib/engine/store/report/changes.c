#include "engine/store/report/changes.h"

#include "base/assert.h"
#include "base/hash.h"
#include "base/probe.h"
#include "core/index/index.h"
#include "engine/store/group/group.h"
#include "engine/store/report/digest.h"
#include "engine/store/report/info.h"
#include "engine/store/request/load.h"
#include "engine/system/journal.h"
#include "engine/system/system.h"

#include <stdlib.h>

/* ---- the census */

static void set_census(struct replica *r, uint64_t state) {
    census_feed_change(&r->store->report.census, r->group_id, r->desc->partition->table_id,
                       r->report.census, state);
    r->report.census = state;
}

/* Building a report is too slow for every sweep, so it is done only when an input has changed. */
void store__changes_note(struct replica *r) {
    const uint64_t words[] = {
        r->tree ? census_size(lsm_stats(r->tree).item_bytes - r->data.aux.bytes) : 0,
        index_schema_version(proto_slice(r->desc->partition->schema)),
        store__load_steady(r) / CENSUS_LOAD_STEP};
    uint64_t inputs = tc_hash64(tc_slice(words, sizeof words), r->report.digest);
    if (inputs == r->report.census_inputs || store__find(r->store, r->group_id) != r)
        return;
    r->report.census_inputs = inputs;
    set_census(r, census_pack(store__info_census_state(r)));
}

/* A new replica is normally active, and so gets its state with the digest. */
static void update_census(struct store *s) {
    struct census_feed *feed = &s->report.census;
    const uint64_t life[] = {s->boot, s->opened_ns};
    feed->id =
        tc_hash64(tc_slice(life, sizeof life), tc_hash64(tc_slice(s->uuid, sizeof s->uuid), 0)) | 1;
    (void)store__digest(s);
    for (size_t i = s->replica_count; i > 0 && feed->replica_count != s->replica_count; i--)
        if (s->replicas[i - 1]->report.census == 0)
            store__digest_note(s->replicas[i - 1], store__now_ns(s));
    TC_ASSERT(feed->replica_count == s->replica_count);
}

void store__changes_append_census(struct store *s, const Tercet__Pb__CensusPosition *since,
                                  Tercet__Pb__NodeInfoReply *reply, struct tc_buf *out) {
    Tercet__Pb__CensusPosition position;
    Tercet__Pb__Census census;
    struct tc_buf all = {0};
    update_census(s);
    census_feed_read(&s->report.census, since, &position, &census);
    for (size_t i = 0; census.whole && i < s->replica_count; i++) {
        const struct replica *r = s->replicas[i];
        census_append(&all, r->group_id, r->desc->partition->table_id, r->report.census);
    }
    if (census.whole)
        census_set_entries(&census, tc_buf_slice(&all));
    reply->census = &census;
    proto_append(out, &reply->base);
    reply->census = NULL;
    tc_buf_deinit(&all);
}

/* ---- the journal of the system group */

struct replica_journal {
    struct system_journal writes;
    struct system_position end; /* the journal has every write up to this entry */
};

static void free_journal(struct replica *r) {
    if (r->report.journal)
        system_journal_deinit(&r->report.journal->writes);
    free(r->report.journal);
    r->report.journal = NULL;
}

/* Return false if the applied state has changed without the journal, as by a snapshot. */
static bool has_every_write(const struct replica *r) {
    struct system_position end = r->report.journal->end;
    while (end.index < r->data.applied.index) {
        const struct paxos_entry *e = paxos_entry_at(r->paxos, end.index + 1);
        if (e == NULL || e->type == PAXOS_WRITE)
            return false;
        end = (struct system_position){e->index, e->chain};
    }
    return end.index == r->data.applied.index && end.chain == r->data.applied.chain;
}

/* Return the journal, complete up to the applied entry. */
static struct replica_journal *journal_of(struct replica *r) {
    const struct system_position applied = {r->data.applied.index, r->data.applied.chain};
    /* Index 0 means that a reader has no position, so it could never follow an empty journal that
     * begins there. */
    if (r->report.journal && r->report.journal->end.index == 0)
        free_journal(r);
    if (r->report.journal && !has_every_write(r)) {
        TC_PROBE("store: the journal of the system group starts over");
        free_journal(r);
    }
    if (r->report.journal == NULL) {
        r->report.journal = malloc(sizeof *r->report.journal);
        TC_ASSERT(r->report.journal != NULL);
        system_journal_init(&r->report.journal->writes, applied);
    }
    r->report.journal->end = applied;
    return r->report.journal;
}

void store__changes_written(struct replica *r, const struct entry_write *w, uint64_t index) {
    if (r->group_id != SYSTEM_GID)
        return;
    struct replica_journal *j = journal_of(r);
    struct entry_mutation m;
    j->end = (struct system_position){index, paxos_entry_at(r->paxos, index)->chain};
    for (struct entry_iter it = entry_iter(w); entry_next(&it, &m);)
        system_journal_add(&j->writes, j->end, m.key, m.item,
                           store__now_ns(r->store) / STORE_MS_NS);
}

/* The entries that are not writes must be passed before the log is trimmed. */
void store__changes_applied(struct replica *r) {
    if (r->group_id == SYSTEM_GID && r->paxos)
        (void)journal_of(r);
}

tc_err store_system_changes(struct store *s, const Tercet__Pb__SystemChangesRequest *req,
                            struct tc_buf *out) {
    struct replica *r = store__find(s, SYSTEM_GID);
    if (r == NULL || r->paxos == NULL || r->state != REPLICA_OK || r->fence != FENCE_NONE)
        return TC_ENOTLEADER;
    TC_TRY(store__group_may_read(r));
    system_journal_read(&journal_of(r)->writes, req, out);
    return TC_OK;
}

void store__changes_drop(struct replica *r) {
    if (r->report.census != 0)
        set_census(r, 0);
    free_journal(r);
}
