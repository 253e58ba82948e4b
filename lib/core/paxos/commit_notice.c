#include "core/paxos/commit_notice.h"

#include "core/paxos/paxos_private.h"

void paxos_set_commit_notices(struct paxos *p, bool enabled) {
    p->sends_notices = enabled;
}

/* The request to become quiet has carried both indexes. */
static bool needs_notice(const struct paxos *p, const struct peer *f) {
    return f->mode == PEER_REPLICATE && !f->asked_quiet &&
           (f->sent_commit < p->commit || f->sent_archived < p->archived);
}

void paxos__advance_notices(struct paxos *p) {
    const uint64_t at_ns = p->notice_at_ns ? p->notice_at_ns : p->now_ns + PAXOS_NOTICE_DELAY_NS;
    p->notice_at_ns = 0;
    if (!p->sends_notices || p->role != PAXOS_LEADER)
        return;
    for (size_t i = 0; i < p->peer_count; i++) {
        if (!needs_notice(p, &p->peers[i]))
            continue;
        if (p->now_ns >= at_ns)
            paxos__send_heartbeat(p, &p->peers[i]);
        else
            p->notice_at_ns = at_ns;
    }
}
