/* Log adoption: a candidate copies the best promised log, page by page.
 *
 * The log that ends at the highest ballot may contain chosen entries, so the candidate adopts it
 * before leading. Entries that are unreadable in that log are fetched elsewhere (unreadable.c). */
#include "core/paxos/paxos_private.h"

bool paxos__log_better(const struct paxos_mark *a, const struct paxos_mark *b) {
    if (TC_MUTANT("adopt-longest-log"))
        return a->index > b->index;
    return a->ballot != b->ballot ? a->ballot > b->ballot : a->index > b->index;
}

struct peer *paxos__best_promiser(struct paxos *p) {
    struct paxos_mark best = paxos__last(p);
    struct peer *found = NULL;
    for (size_t i = 0; i < p->peer_count; i++)
        if (p->peers[i].promised && paxos__log_better(&p->peers[i].last, &best)) {
            best = p->peers[i].last;
            found = &p->peers[i];
        }
    return found;
}

/* A newer configuration in the peer's log defines the quorum, so that log must be adopted before
 * promises are counted. This is safe without a quorum: a log with a higher last ballot, or one that
 * extends the local log, contains every chosen entry that the local log has. */
bool paxos__knows_newer_config(const struct paxos *p, const struct peer *f) {
    return f->config_version > paxos__config(p)->version;
}

/* Request the page after the last position known to be common to both logs, not after the end of
 * the local log. The local log may already contain a whole page and still diverge after it.
 */
void paxos__request_page(struct paxos *p, struct peer *best) {
    struct paxos_mark after = paxos__last(p);
    if (p->joined_replica_id == best->replica_id && p->joined.index < after.index &&
        paxos__log_holds(&p->log, &p->joined))
        after = p->joined;
    if (p->pulled_last == after.index + 1)
        return;
    p->pulled_last = after.index + 1;
    TRACE(p, "log of %" PRIu32 " is better, ends at " AT_FMT " -> adopt it", best->replica_id,
          AT_ARGS(best->last));
    paxos__send_prepare(p, best, after);
}

/* Return true if the entry is readable on the promising peer or is already in the local log. */
static bool is_adoptable(const struct paxos *p, const struct paxos_entry *e) {
    struct paxos_mark m = {.index = e->index, .ballot = e->ballot, .chain = e->chain};
    return !(e->flags & PAXOS_FAULTY) || paxos__log_holds(&p->log, &m);
}

/* Record that the page [begin, end] of the best log is in the local log. This progress is kept
 * across campaigns; otherwise a log too long to copy in one campaign would never be adopted. Pages
 * can be delayed or duplicated, so an earlier page only marks the progress as doubtful: the peer's
 * log may have changed since. */
static void record_adopted_page(struct paxos *p, uint32_t from, uint64_t begin, uint64_t end) {
    uint64_t last = paxos__log_last(&p->log);
    const struct peer *best = paxos__best_promiser(p);
    bool known = p->joined_replica_id == from && paxos__log_holds(&p->log, &p->joined);
    if (best == NULL || best->replica_id != from || end < p->log.base.index)
        return;
    if (known && end <= p->joined.index) {
        p->joined_doubt = begin < p->joined.index;
        return;
    }
    p->joined_replica_id = from;
    p->joined_doubt = false;
    p->joined = paxos__log_mark(&p->log, end < last ? end : last);
}

/* Store the page of the best log that came with a promise, up to the first unreadable entry. */
tc_err paxos__adopt(struct paxos *p, const struct paxos_msg *m) {
    TC_ASSERT(p->role == PAXOS_CANDIDATE);
    size_t count = 0;
    if (!paxos__log_holds(&p->log, &m->mark) && !TC_MUTANT("adopt-without-prefix-check")) {
        TC_PROBE("paxos: the suffix of a promise does not join the own log");
        p->restore = m->mark.index > p->commit ? m->mark : (struct paxos_mark){0};
        p->out->restore_index = p->restore.index;
        paxos__abandon_campaign(p, "the better log begins above or beside the own one");
        return TC_OK;
    }
    while (count < m->entry_count && is_adoptable(p, &m->entries[count]))
        count++;
    tc_err err = paxos__store_entries(p, m->entries, count);
    if (err != TC_OK)
        return err;
    record_adopted_page(p, m->from, m->mark.index, m->mark.index + count);
    TRACE(p, "adopt %zu entries of %" PRIu32 " -> log ends at " AT_FMT, count, m->from,
          AT_ARGS(paxos__last(p)));
    TC_PROBE("paxos: a candidate adopted a foreign suffix");
    if (count == m->entry_count)
        return TC_OK;
    const struct paxos_entry *e = &m->entries[count];
    struct paxos_mark want = {.index = e->index, .ballot = e->ballot, .chain = e->chain};
    TRACE(p, "entry " AT_FMT " is unreadable at %" PRIu32 " -> look for an intact copy",
          AT_ARGS(want), m->from);
    paxos__fetch_unreadable(p, want, m->from);
    return TC_OK;
}
