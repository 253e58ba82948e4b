/* paxos: tells followers promptly about a new commit index or archived index.
 *
 * A follower normally learns both from the next entry or heartbeat. That is too late if its log has
 * readers. With notices, the leader sends an empty ACCEPT unless another message has carried the
 * news within PAXOS_NOTICE_DELAY_NS. A busy group therefore sends none. */
#ifndef TC_CORE_PAXOS_COMMIT_NOTICE_H
#define TC_CORE_PAXOS_COMMIT_NOTICE_H

struct paxos;

enum {
    PAXOS_NOTICE_DELAY_NS = 8000000,
};

/* Notices are initially disabled. A change takes effect in the next step. */
void paxos_set_commit_notices(struct paxos *p, bool enabled);

#endif
