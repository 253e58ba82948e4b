/* paxos_log: a group's in-memory log. It holds the metadata of the entries in (base, last], the
 * bodies of the most recent entries, and the configurations from the CONF entries.
 *
 * Private to core/paxos. Memory is allocated through tc_buf; bodies are reference counted.
 * Invariant: indexes are consecutive from base.index + 1, and each chain hash extends the previous
 * one.
 */
#ifndef TC_CORE_PAXOS_LOG_H
#define TC_CORE_PAXOS_LOG_H

#include "base/buf.h"
#include "core/paxos/paxos.h"

enum {
    PAXOS_CONFIGS_MAX = 256, /* a leader starts no change while the log has this many */
};

struct paxos_log {
    uint64_t group_id;
    struct paxos_mark base;
    struct tc_buf mem; /* struct paxos_entry[head + count] */
    size_t head;       /* slots already trimmed */
    size_t count;
    struct tc_buf configs; /* struct paxos_log_config[]; the first is at or below base */
    uint64_t body_from;    /* entries below this index have no body in memory */
    uint64_t body_bytes;
    uint64_t faulty_count;
    uint64_t faulty_first; /* index of the first FAULTY entry; 0 if none */
    uint64_t seal_index;   /* index of the sealing entry, which is never trimmed; 0 if none */
};

struct paxos_log_config {
    uint64_t index;
    struct quorum_config config;
};

void paxos__log_init(struct paxos_log *l, uint64_t group_id, struct paxos_mark base,
                     const struct quorum_config *config);
void paxos__log_deinit(struct paxos_log *l);
uint64_t paxos__log_last(const struct paxos_log *l);
/* Return the position of the entry at `index`, which must be in [base, last]. */
struct paxos_mark paxos__log_mark(const struct paxos_log *l, uint64_t index);
/* Return the entry at `index`, or NULL outside (base, last]. */
struct paxos_entry *paxos__log_at(const struct paxos_log *l, uint64_t index);
/* Return true if the log contains position m. The check compares chain hashes, so a match implies
 * that all earlier entries match too. */
bool paxos__log_holds(const struct paxos_log *l, const struct paxos_mark *m);
/* Append e at last + 1 and take a reference to its body.
 *   Errors  TC_ECORRUPT  e does not extend the chain, or is a CONF with an invalid body */
TC_MUST_USE tc_err paxos__log_append(struct paxos_log *l, const struct paxos_entry *e);
/* Drop all entries from `index` onward. */
void paxos__log_cut(struct paxos_log *l, uint64_t index);
/* Drop all entries up to `index`, which becomes the base. */
void paxos__log_trim(struct paxos_log *l, uint64_t index);
/* Drop all entries and restart the log at `base`. */
void paxos__log_reset(struct paxos_log *l, struct paxos_mark base,
                      const struct quorum_config *config);
/* Restore the body of a FAULTY entry. The flag stays set until paxos__log_clear_faulty. If it is a
 * CONF entry whose body was never readable, its configuration takes effect now. */
void paxos__log_repair(struct paxos_log *l, uint64_t index, struct tc_blob *body);
/* Flag the entry at `index` as FAULTY. Return false if the entry does not exist, is already FAULTY,
 * has an empty body, or still has its body in memory. */
bool paxos__log_mark_faulty(struct paxos_log *l, uint64_t index);
void paxos__log_clear_faulty(struct paxos_log *l, uint64_t index);
/* Release entry bodies, oldest first, until at most max_bytes of them remain in memory. The bodies
 * of entries after limit_index are always kept. */
void paxos__log_evict(struct paxos_log *l, uint64_t limit_index, uint64_t max_bytes);
/* Verify the index, ballot and chain hash of every entry, and the log's counters. O(n). */
bool paxos__log_check(const struct paxos_log *l);

/* ---- log_config.c */

const struct quorum_config *paxos__log_config(const struct paxos_log *l, uint64_t index);
/* Return the log index of the configuration in effect at `index`. The result may be at or below the
 * base. */
uint64_t paxos__log_config_index(const struct paxos_log *l, uint64_t index);
size_t paxos__log_config_count(const struct paxos_log *l);
/* Return the log index of the latest configuration that began a new generation, as a forced
 * recovery does; 0 if there is none above the base. */
uint64_t paxos__log_config_forced(const struct paxos_log *l);
/* Replace the configuration in effect at the base. */
void paxos__log_base_config(struct paxos_log *l, const struct quorum_config *config);
/* Return true if replica_id is a member of any configuration in this log. */
bool paxos__log_has_member(const struct paxos_log *l, uint32_t replica_id);
/* Return the index of the first unreadable CONF entry up to `limit`; 0 if there is none. */
uint64_t paxos__log_faulty_conf(const struct paxos_log *l, uint64_t limit);
/* Verify that the configurations are in log order and that each belongs to a CONF entry. */
bool paxos__log_config_check(const struct paxos_log *l);
/* The following functions keep the configuration list in step with the entries. */
void paxos__log_config_begin(struct paxos_log *l, const struct quorum_config *config);
/* Errors  TC_ECORRUPT  the body is not a valid configuration; nothing was added */
TC_MUST_USE tc_err paxos__log_config_add(struct paxos_log *l, const struct paxos_entry *e);
/* Add the configuration of a CONF entry that has just been repaired. */
void paxos__log_config_insert(struct paxos_log *l, const struct paxos_entry *e);
void paxos__log_config_cut(struct paxos_log *l, uint64_t index);
void paxos__log_config_trim(struct paxos_log *l, uint64_t index);

#endif
