/* plan_lease: elects the active autoadmin through a lease on one versioned record.
 *
 * The holder increments the record's version every PLAN_LEASE_RENEW_NS. Another autoadmin takes
 * over after it has seen the same version for PLAN_LEASE_NS on its own monotonic clock, so clocks
 * of different machines are never compared. The renewal and the takeover are both writes that are
 * conditional on the version that was read, so at most one succeeds. If a paused holder resumes,
 * its write fails. The old holder is thus fenced by the failed write and not by a clock. Every
 * action that the old holder plans is also conditional on record versions.
 *
 * The module does no I/O and reads no clock.
 */
#ifndef TC_CORE_PLAN_LEASE_H
#define TC_CORE_PLAN_LEASE_H

#include <stdint.h>

#define PLAN_LEASE_NS       UINT64_C(5000000000)
#define PLAN_LEASE_RENEW_NS UINT64_C(1500000000)

struct plan_lease {
    uint64_t version;  /* the last version seen; 0 if there is no record */
    uint64_t since_ns; /* when this version was first seen */
    bool seen;
};

enum plan_lease_action {
    PLAN_LEASE_WATCH, /* another autoadmin holds the lease: do nothing */
    PLAN_LEASE_TAKE,  /* write version + 1, and act only if the write succeeds */
    PLAN_LEASE_RENEW, /* the same, by the current holder */
    PLAN_LEASE_ACT,   /* this process holds the lease and no renewal is due */
};

/* Decide what to do after reading the lease record. `version` is the record's version, and `mine`
 * is true if the record names this process as the holder. Pass 0 and false if there is no
 * record. */
enum plan_lease_action plan_lease_step(struct plan_lease *l, uint64_t version, bool mine,
                                       uint64_t now_ns);

#endif
