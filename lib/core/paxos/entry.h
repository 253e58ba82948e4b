/* paxos: log entries, log positions and the hash chain that links them. Also the size limits.
 * All functions are pure. */
#ifndef TC_CORE_PAXOS_ENTRY_H
#define TC_CORE_PAXOS_ENTRY_H

#include "base/blob.h"
#include "base/err.h"
#include "core/paxos/ballot.h"
#include "core/quorum/quorum.h"

enum {
    PAXOS_MSG_ENTRIES_MAX = 256,        /* entries per message; more is TC_ECORRUPT */
    PAXOS_MSG_BYTES_MAX = 4 << 20,      /* body bytes per message; one entry always fits */
    PAXOS_PROPOSALS_MAX = 256,          /* proposals per event */
    PAXOS_LOG_COUNT_MAX = 1 << 20,      /* entries between base and last */
    PAXOS_UNCOMMITTED_COUNT_MAX = 8192, /* beyond this, proposals fail with TC_EBUSY */
    PAXOS_BODY_BYTES_MAX = 2 << 20,     /* body of one entry */
    PAXOS_LEARNERS_MAX = 2,
};

/* These values are stored in the log: never renumber them. HARDSTATE records belong to the driver
 * and are not entries. */
enum paxos_entry_type {
    PAXOS_LEAD = 1, /* a new leader's first entry; has no body */
    PAXOS_WRITE = 2,
    PAXOS_CONF = 3,  /* body: see paxos_conf_encode */
    PAXOS_SPLIT = 4, /* seals the log: only LEAD entries may follow */
    PAXOS_GENESIS = 5,
    PAXOS_TXN_PREPARE = 6,
    PAXOS_TXN_COMMIT = 7,
    PAXOS_TXN_CANCEL = 8,
    PAXOS_ARCHIVED = 9,
    PAXOS_SCRUB = 10,
    PAXOS_SEAL = 11,  /* seals the right partition of a merge */
    PAXOS_MERGE = 12, /* seals the left partition of a merge, which absorbs the right */
    PAXOS_ENTRY_TYPE_MAX = 12,
};

/* Return true if an entry of this type seals the log. Only LEAD entries may follow a seal. */
static inline bool paxos_entry_seals(uint16_t type) {
    return type == PAXOS_SPLIT || type == PAXOS_SEAL || type == PAXOS_MERGE;
}

enum paxos_entry_flags {
    PAXOS_FAULTY = 1, /* the metadata is known, but the local body is unreadable */
};

struct paxos_entry {
    uint64_t index;
    /* ballot of the leader that first proposed the entry; unchanged if a later leader adopts it */
    uint64_t ballot;
    uint64_t chain;    /* hash of the log up to and including this entry (paxos_chain) */
    uint32_t body_crc; /* CRC32C of the body */
    uint32_t body_len;
    uint16_t type;
    uint16_t flags;
    struct tc_blob *body; /* NULL if empty, FAULTY, or evicted from memory */
};

/* Append the body of a CONF entry to `out`: a u16 length, that many bytes of quorum_encode output,
 * and then the driver's opaque data. */
void paxos_conf_encode(const struct quorum_config *c, struct tc_slice driver, struct tc_buf *out);
/* Decode the body of a CONF entry. ret_driver may be NULL; the result points into `body`.
 *   Errors  TC_ECORRUPT  the body is invalid; the outputs are unchanged */
TC_MUST_USE tc_err paxos_conf_decode(struct tc_slice body, struct quorum_config *ret_config,
                                     struct tc_slice *ret_driver);

/* A log position: identifies an entry without holding its content. */
struct paxos_mark {
    uint64_t index;
    uint64_t ballot;
    uint64_t chain;
};

/* Return the chain hash of e. It covers e's index, ballot, type, body_len and body_crc. */
uint64_t paxos_chain(uint64_t group_id, uint64_t chain_before, const struct paxos_entry *e);

/* Return the log base of a group created by a split. It has the index of the parent's SPLIT entry,
 * ballot 0, and a chain hash derived from the parent's log that differs for each child. */
struct paxos_mark paxos_child_base(const struct paxos_mark *split, uint64_t child_group_id);
/* Return the log base of a group created by a merge. Each parent's log was sealed by one entry, and
 * the base takes the higher of those two indexes. Log indexes serve as item versions, so they must
 * not go backward. */
struct paxos_mark paxos_merged_base(const struct paxos_mark *merge, const struct paxos_mark *seal,
                                    uint64_t merged_group_id);

#endif
