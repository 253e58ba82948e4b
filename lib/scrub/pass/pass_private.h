/* The state of a scrub run for one group, and the private functions that work on it. */
#ifndef TC_SCRUB_PASS_PRIVATE_H
#define TC_SCRUB_PASS_PRIVATE_H

#include "engine/reference/reference.h"
#include "scrub/judge/judge.h"
#include "scrub/pass/pass.h"

enum {
    PASS_REPLICAS_MAX = JUDGE_COPIES_MAX - 1,
    PASS_NAME_BYTES_MAX = 160,
    PASS_POLL_MS = 100,
    PASS_DEADLINE_MS = 5000,
};

struct pass_replica {
    const char *addr; /* NULL: its node is unreachable */
    char name[PASS_NAME_BYTES_MAX];
    const Tercet__Pb__ReplicaInfo *info;
    bool has_vector;
    struct judge_copy copy;
};

/* The prefix of a group's archive that was verified recently. */
struct pass_known {
    uint64_t log;      /* segments up to this index */
    uint64_t snapshot; /* snapshots up to this index */
    uint64_t since_ms; /* when the first of them was read; 0: none is verified */
};

struct pass {
    const struct pass_env *env;
    uint64_t group_id;
    Tercet__Pb__ScrubGroup *out;
    struct pass_replica replica[PASS_REPLICAS_MAX];
    size_t replica_count;
    bool replica_moved;          /* a node no longer has a replica that it reported */
    uint64_t index;              /* log index of the scrub marker; 0: none could be logged */
    struct reference *reference; /* the reference replica at index; NULL: could not be built */
    struct judge_copy reference_copy;
    struct pass_known known; /* archive objects that need not be read again */
    struct tc_buf damaged;   /* struct archive_waste[]: damaged segments and snapshots */
    size_t archive_findings; /* including those beyond PASS_FINDINGS_MAX */
    bool lacks_beginning; /* archiving began after the log was trimmed, and there is no snapshot */
    /* Index of the newest snapshot; 0 after a read error other than damage. */
    uint64_t read_snapshot;
    struct tc_buf object; /* buffer for reading archive objects */
    struct tc_buf scratch;
};

/* Create and free a run. pass__end returns the reference replica, which the caller must free. */
struct pass *pass__new(const struct pass_env *env, uint64_t group_id);
struct reference *pass__end(struct pass *p);

/* ---- result.c */
/* Set the state of a check. A state that is already set can only be replaced by "damaged". */
void pass__check(struct pass *p, const char *name, Tercet__Pb__ScrubState state, const char *fmt,
                 ...) __attribute__((format(printf, 4, 5)));
/* Add a finding and return it. Return NULL if the result already has PASS_FINDINGS_MAX. */
Tercet__Pb__ScrubFinding *pass__finding(struct pass *p, const char *check, const char *copy,
                                        const char *fmt, ...) __attribute__((format(printf, 4, 5)));
ProtobufCBinaryData pass__bytes(struct tc_slice s);
/* Return true if the check ran and found no damage. */
bool pass__is_clean(const struct pass *p, const char *name);
/* Return the number of findings that the check has so far. */
size_t pass__findings(const struct pass *p, const char *check);

/* Report what the run is waiting for, with a timeout of max_ms, and the end of that wait. */
void pass__waits(const struct pass *p, uint32_t max_ms, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
void pass__waits_over(const struct pass *p);

/* ---- nodes.c */
/* Return true if all nodes responded and none has a replica of the group that still holds data. */
bool pass__has_ended(const struct pass_nodes *n, uint64_t group_id);
/* Request NodeInfo again from the nodes in `known`. */
void pass__nodes_ask_same(const struct pass_env *env, const struct pass_nodes *known,
                          struct pass_nodes *ret_nodes);
/* Request NodeInfo again and replace the responses in n. */
void pass__nodes_again(const struct pass_env *env, struct pass_nodes *n);
const Tercet__Pb__ReplicaInfo *pass__find(const Tercet__Pb__NodeInfoReply *info, uint64_t group_id);
/* Pack the request and send it to the replica's node. The caller unpacks the response. */
tc_err pass__ask(const struct pass *p, const struct pass_replica *r, const char *method,
                 const ProtobufCMessage *request, uint32_t deadline_ms, struct tc_buf *ret_reply);

/* Fill p->replica with the group's storage replicas. Return false if no node has the group. */
bool pass__gather(struct pass *p, const struct pass_nodes *nodes);

/* ---- archive_sync.c */
/* Wait until the archive has everything that was written to the table before this call. The leader
 * of each group logs a scrub marker, and the call then waits for all markers together. For a group
 * that has ended, it waits for the last log entry. ret_why describes a failure.
 *
 * Errors  TC_EUNAVAILABLE  a group has no leader; TC_ETIMEOUT  the archive lags; TC_ECLOSED
 */
TC_MUST_USE tc_err pass__reach(const struct pass_env *env, const struct pass_nodes *nodes,
                               uint64_t table_id, struct tc_buf *ret_why);

/* Have the leader log a scrub marker, and store its index in p->index. */
tc_err pass__mark(struct pass *p);
/* Log a scrub marker and fetch every replica's vector of content checksums at its index. */
void pass__vectors_take(struct pass *p);
/* Compare the replicas and the reference, and set the "vectors" and "reference" checks. */
void pass__vectors_judge(struct pass *p);

/* Add findings for the individual keys in the buckets in which the copies differ. */
void pass__narrow(struct pass *p, const struct judge_verdict *v);

/* Have every replica verify its live pages, and set the "pages" check. */
void pass__pages(struct pass *p);

/* Get and set the recently verified part of the group's archive. Setting zeros forgets it. */
struct pass_known pass__seen(const struct pass *p);
void pass__seen_note(const struct pass *p, const struct pass_known *known);

/* If a snapshot is due and the reference equals the replicas, store the reference as a snapshot. If
 * archive damage prevented building a reference, store a copy of the replicas instead. */
void pass__snapshot(struct pass *p);

/* If all copies are equal, remove from the archive what no retained restore point needs. */
void pass__trim(struct pass *p);

/* Verify the archive, set the "archive" check, and build the reference at p->index if possible. */
void pass__archive(struct pass *p);

#endif
