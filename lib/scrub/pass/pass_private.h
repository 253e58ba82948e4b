/* What the files of pass share: one group's pass under way. */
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
    const char *addr; /* NULL: its node does not answer */
    char name[PASS_NAME_BYTES_MAX];
    const Tercet__Pb__ReplicaInfo *info;
    bool has_vector;
    struct judge_copy copy;
};

/* Objects of a group's archive that were found sound lately, from its beginning on. */
struct pass_known {
    uint64_t log;      /* segments up to this index */
    uint64_t snapshot; /* snapshots up to this one */
    uint64_t since_ms; /* when the first of them was read; 0: nothing is known */
};

struct pass {
    const struct pass_env *env;
    uint64_t group_id;
    Tercet__Pb__ScrubGroup *out;
    struct pass_replica replica[PASS_REPLICAS_MAX];
    size_t replica_count;
    bool replica_moved;          /* a replica in the report of a node is missing there */
    uint64_t index;              /* of the mark; 0: no mark could be set */
    struct reference *reference; /* at index; NULL: could not be built */
    struct judge_copy reference_copy;
    struct pass_known known; /* what of its archive need not be read */
    struct tc_buf damaged;   /* struct archive_waste[]: its damaged segments and snapshots */
    size_t archive_findings; /* including those beyond PASS_FINDINGS_MAX */
    bool lacks_beginning;    /* the archive began after its log was trimmed, and has no snapshot */
    uint64_t read_snapshot;  /* the newest one, if every object could be read or is damaged */
    struct tc_buf object;    /* scratch of the archive's part */
    struct tc_buf scratch;
};

/* rebuild.c: for work that is no scrub. What end returns, the reference, is the caller's. */
struct pass *pass__new(const struct pass_env *env, uint64_t group_id);
struct reference *pass__end(struct pass *p);

/* result.c */
/* Set a check's state; one that was set stays, unless the new state is damaged. */
void pass__check(struct pass *p, const char *name, Tercet__Pb__ScrubState state, const char *fmt,
                 ...) __attribute__((format(printf, 4, 5)));
/* NULL when there are too many. */
Tercet__Pb__ScrubFinding *pass__finding(struct pass *p, const char *check, const char *copy,
                                        const char *fmt, ...) __attribute__((format(printf, 4, 5)));
ProtobufCBinaryData pass__bytes(struct tc_slice s);
/* The check ran and found nothing. */
bool pass__is_clean(const struct pass *p, const char *name);
/* Findings of one check so far. */
size_t pass__findings(const struct pass *p, const char *check);

/* result.c: tell what is waited for, at most so long; over: it goes on. */
void pass__waits(const struct pass *p, uint32_t max_ms, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
void pass__waits_over(const struct pass *p);

/* nodes.c: the node's replica of the group, or NULL. */
/* All nodes answered, and none holds the group as one that has content of its own. */
bool pass__has_ended(const struct pass_nodes *n, uint64_t group_id);
/* Ask the same nodes once more. */
void pass__nodes_ask_same(const struct pass_env *env, const struct pass_nodes *known,
                          struct pass_nodes *ret_nodes);
/* In place of what they said before. */
void pass__nodes_again(const struct pass_env *env, struct pass_nodes *n);
const Tercet__Pb__ReplicaInfo *pass__find(const Tercet__Pb__NodeInfoReply *info, uint64_t group_id);
/* pack, ask, unpack is the caller's. */
tc_err pass__ask(const struct pass *p, const struct pass_replica *r, const char *method,
                 const ProtobufCMessage *request, uint32_t deadline_ms, struct tc_buf *ret_reply);

/* group.c: the group's storage replicas, by what nodes told. False: no node has it. */
bool pass__gather(struct pass *p, const struct pass_nodes *nodes);

/* reach.c */
/* The archive is waited for until it has all that was written to the table before the call: whoever
 * leads its groups logs a mark in each, and then all marks are waited for together. Groups that
 * have ended are waited for to their end. nodes: whom to ask. ret_why: of a failure, for people.
 *   Errors   TC_EUNAVAILABLE  a group is not led; TC_ETIMEOUT  the archive lags; TC_ECLOSED */
TC_MUST_USE tc_err pass__reach(const struct pass_env *env, const struct pass_nodes *nodes,
                               uint64_t table_id, struct tc_buf *ret_why);

/* vectors.c: have a mark logged; its index in p. */
tc_err pass__mark(struct pass *p);
/* Set the mark and take every replica's vector at it. */
void pass__vectors_take(struct pass *p);
/* Compare replicas and reference; fills the checks "vectors" and "reference". */
void pass__vectors_judge(struct pass *p);

/* narrow.c: findings for single keys in the buckets where copies differ. */
void pass__narrow(struct pass *p, const struct judge_verdict *v);

/* pages.c */
void pass__pages(struct pass *p);

/* seen.c: what is known of the group's archive; and, after it was read, note it (zeros: forget). */
struct pass_known pass__seen(const struct pass *p);
void pass__seen_note(const struct pass *p, const struct pass_known *known);

/* snapshot.c: if a snapshot is due, store the reference as one, provided that it equals the
 * replicas. If damage to the archive has left no reference, store a copy of the replicas. */
void pass__snapshot(struct pass *p);

/* trim.c: if all copies are equal, remove what no restore point needs from the archive. */
void pass__trim(struct pass *p);

/* archive.c: read the archive, fill the check "archive"; build the reference at index if it can. */
void pass__archive(struct pass *p);

#endif
