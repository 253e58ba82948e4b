/* TransactWriteItems and TransactGetItems: what a transaction is made of while it runs here. The
 * protocol: docs/internals/protocols/transactions.md. */
#ifndef TC_ROUTER_EXEC_TRANSACT_H
#define TC_ROUTER_EXEC_TRANSACT_H

#include "router/exec/indexes/exec_index.h"

#include "core/txn/txn.h"

struct transact_action {
    struct tc_slice table_name;
    struct route_table *table; /* a reference */
    struct tc_buf key;
    const struct api_write_item *write; /* or get */
    const struct api_get_item *get;
    Tercet__Pb__ItemOp op; /* GET with write: a condition alone */
    struct exec_programs programs;
    Tercet__Pb__ItemRequest request;
    /* What became of it; each is written by the thread that has its part. */
    tc_err err;                    /* why it cancels the transaction */
    struct exec_throttle throttle; /* with TC_ETHROTTLED */
    struct tc_buf message;
    struct tc_buf item;  /* as read, or as it is where its condition failed */
    struct tc_buf reply; /* packed ItemReply: sizes and units */
    uint64_t lock;       /* in its group; 0: none */
};

/* The actions sorted[first, first + count), which stand in one partition: one call. */
struct transact_part {
    struct transact *transact;
    size_t first;
    size_t count;
    struct route_call call;
    tc_err err;
    bool may_lock;
    bool refused;
    uint64_t hlc_ns; /* of its entry */
    uint64_t index;  /* of a read, and by whom it was answered */
    Tercet__Pb__TxnPass pass;
};

/* The claim of the client's token in the token table. */
struct transact_claim {
    enum {
        CLAIM_UNKNOWN,
        CLAIM_MATCH,    /* the token is not bound to a different request */
        CLAIM_MISMATCH, /* it is, so this request must not commit */
    } state;
    tc_err err;        /* TC_EUNAVAILABLE: the token table could not be reached */
    uint64_t table_id; /* of the token table; 0: not found yet */
    uint64_t hlc_ns;   /* of the claim's entry */
    struct tc_buf key;
    struct route_call call;
    void (*then)(struct transact *t);
};

struct transact {
    struct exec_op *op;
    struct transact_action *actions;
    struct transact_action **sorted;    /* by table and key */
    Tercet__Pb__ItemRequest **requests; /* of sorted */
    size_t count;
    size_t at; /* table being looked up */
    struct transact_part *parts;
    size_t part_count;
    size_t home;    /* the part with the first action */
    size_t pending; /* calls without an answer; atomic */
    void (*answered)(struct transact *t);
    /* Writes. */
    uint8_t token[TXN_ID_BYTES]; /* of the client's request */
    uint8_t hash[TXN_HASH_BYTES];
    uint8_t txid[TXN_ID_BYTES]; /* of this attempt */
    struct transact_claim claim;
    struct route_pass pass;
    bool has_pass;
    bool fenced;           /* other attempts that began before this one cannot be committed */
    struct route_call ask; /* of the home, apart from the parts */
    Tercet__Pb__TxnPass pass_pb;
    Tercet__Pb__TxnPart *locks;
    Tercet__Pb__TxnPart **lock_list;
    bool apart;    /* too much for one entry: each action goes alone */
    bool repeated; /* it was committed before, under the same token */
    tc_err verdict;
    uint32_t tries;
    uint64_t conflict_until_ns; /* 0: none met */
};

/* exec_transact.c */
/* Group the actions by partition, as far as partitions are cached; others go alone. */
void exec__transact_divide(struct transact *t);
/* Begin the call of one part; what its step needs more is filled in by the caller. */
Tercet__Pb__TxnRequest *exec__transact_call(struct transact_part *p, Tercet__Pb__TxnStep step,
                                            uint64_t deadline_ns);
typedef void exec_transact_done(struct route_call *c, tc_err err, const ProtobufCMessage *reply,
                                const Tercet__Pb__Partition *partition);
/* Ask the home about the transaction, not about its items; done gets t as the call's user. */
void exec__transact_ask_home(struct transact *t, Tercet__Pb__TxnStep step, uint64_t deadline_ns,
                             uint64_t delay_ns, exec_transact_done *done);
/* One of the pending calls was answered; after the last one t->answered is called. */
void exec__transact_ended(struct transact *t);
/* Wait before the next attempt, longer each time; 0: conflicts have lasted too long. */
uint64_t exec__transact_patience(struct transact *t);

/* exec_transact_write.c, exec_transact_read.c: the actions are in order. */
void exec__transact_write(struct transact *t);
/* Its actions have errors, although an earlier attempt of the same request may have had none. */
void exec__transact_refuse(struct transact *t);
void exec__transact_read(struct transact *t);
/* The deadline of a write's attempts. It leaves time to ask the home for the outcome afterwards. */
uint64_t exec__transact_deadline_ns(const struct transact *t);

/* exec_transact_token.c: `then` finds the result in t->claim. */
/* Return true if the client sent a token, t->pass requires a claim, and none was made yet. */
bool exec__transact_must_claim(const struct transact *t);
/* Find the token table. Creates it and waits for it if necessary. */
void exec__transact_find_tokens(struct transact *t, void (*then)(struct transact *t));
/* Bind the token to this request, or only look it up if `write` is false. The token table must have
 * been found. May run concurrently with the calls of the parts. */
void exec__transact_claim(struct transact *t, bool write, void (*then)(struct transact *t));

/* exec_transact_finish.c: the latest hybrid time of its parts' entries: what follows from them is
 * to be later, so that a restore to any moment has all of it or nothing. */
uint64_t exec__transact_newest(const struct transact *t);
/* Resolve the locks of all parts that may have one. then: afterwards, or
 * NULL: nobody waits, and t may end at once. */
void exec__transact_finish(struct transact *t, bool commit, void (*then)(struct transact *t));

/* exec_transact_answer.c */
/* Another attempt of the request goes on, or may. */
void exec__transact_in_progress(struct exec_op *op);
/* TransactionCanceledException, a reason for each action. */
void exec__transact_cancel(struct transact *t);
void exec__transact_answer_write(struct transact *t);
void exec__transact_answer_read(struct transact *t);

#endif
