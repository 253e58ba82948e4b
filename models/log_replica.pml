/* Replacing a dead storage replica with a log replica and then promoting it, with leader changes at any point.
 * README.md maps the steps to the C functions.
 *
 * Replicas 0, 1 and 2 form the group. Replica 3 is the new one: first a learner, then a log replica, then a storage
 * replica. It also models the new replica ID that a store gets after losing its disk. Each change is a log entry. JOINT
 * needs majorities of both {0,1,2} and {0,1,3}; FINAL and UPGRADE need a majority of {0,1,3}. Replica 3 may lead after
 * UPGRADE. The latest configuration in a log is in effect, committed or not.
 *
 * Abstractions: a dead, partitioned or slow replica is one that takes no steps for a while. A candidate tracks the best
 * log promised so far. An ACCEPT delivers any prefix of the leader's log that was ever sent, possibly late. There are
 * no leases, disks or trimming; a log is a few slots, each with a ballot and an entry kind. CALM adds a fault-free
 * phase for the liveness check. In it, at most one replica stays down, candidates campaign one at a time (the C core
 * uses pre-votes and random timeouts), and some replica must lead and commit.
 *
 * Properties: no slot is committed with two different entries; a leader has all committed entries; no committed entry
 * is truncated; replica 3 leads only after UPGRADE; in the calm phase some replica serves (ltl no_jam, under weak
 * fairness). See README.md for MUTANT.
 */
#ifndef MUTANT
#define MUTANT 0
#endif
#ifndef CALM
#define CALM 0
#endif
#define N      4
#define TOP    (BALLOTS + CALM * N) /* in the calm phase, replica i uses ballot BALLOTS + 1 + i */
#define BIT(i) (1 << (i))

/* Entries: ballot and kind. Kinds from JOINT on are configurations; 0 is {0,1,2}. */
#define LEAD    1
#define WRITE   2
#define JOINT   3
#define FINAL   4
#define UPGRADE 5
#define ALONE   6 /* mutant 72: {0,1}; removes the dead member before adding one */
#define ENTRY(b, kind) ((b) * 8 + (kind))
#define BALLOT(e)      ((e) / 8)
#define KIND(e)        ((e) % 8)

#define OLD(s) (((s) & 3) == 3 || ((s) & 5) == 5 || ((s) & 6) == 6)
#define NEW(s) (((s) & 3) == 3 || ((s) & 9) == 9 || ((s) & 10) == 10)
#define JOINT_QUORUM(s) (MUTANT == 35 -> NEW(s) : (MUTANT == 29 -> OLD(s) : OLD(s) && NEW(s)))
#define QUORUM(c, s)                                                                               \
    ((c) == 0 -> OLD(s) : ((c) == JOINT -> JOINT_QUORUM(s) : ((c) == ALONE -> ((s) & 3) == 3 : NEW(s))))
#define VOTER(c, i)   ((c) == 0 -> (i) < 3 : ((c) == JOINT || ((c) == ALONE -> (i) < 2 : (i) != 2)))
#define STORAGE(c, i) (VOTER(c, i) && ((i) != 3 || (c) == UPGRADE))
#define MAY_LEAD(c, i) (STORAGE(c, i) || (MUTANT == 71 && VOTER(c, i)))

/* Durable. */
byte promised[N];
byte size[N];
byte slot[N * SLOTS];
byte conf[N];   /* newest configuration in the log */
/* Volatile. A restart that loses this state behaves like a slow replica. */
byte commit[N];
bit gone2[N];   /* it knows that the removal of replica 2 is committed */
byte leads[N];

/* Per ballot: its owner (replica + 1), who promised it, and the best promised log, which becomes the leader's log. */
byte owner[TOP + 1];
byte promisers[TOP + 1];
byte blen[TOP + 1];
byte bslot[(TOP + 1) * SLOTS];
byte bconf[TOP + 1];
byte lead_at[TOP + 1]; /* length of the log with LEAD at its end; 0: not leading */
byte bcommit[TOP + 1];
byte acked[(TOP + 1) * N];

byte chosen[SLOTS];
byte chosen_by[SLOTS]; /* lowest ballot that committed it */
byte writes = WRITES;
bit wiped;
bit calm;
bit served;
byte down = N;  /* calm phase: the replica that is down; N if none */
byte turn;      /* calm phase: the replica that may campaign */

hidden byte k;
hidden byte c;
hidden byte same;

#define ALIVE(i)  (!calm || (i) != down)
#define WILD(b)   (calm == ((b) > BALLOTS)) /* the calm phase uses only its own ballots */
#define LAST(i)   (size[i] > 0 -> slot[(i) * SLOTS + size[i] - 1] : 0)
#define BLAST(b)  (blen[b] > 0 -> bslot[(b) * SLOTS + blen[b] - 1] : 0)
#define BETTER(i, b)                                                                               \
    (MUTANT == 12 -> size[i] > blen[b] :                                                            \
     BALLOT(LAST(i)) > BALLOT(BLAST(b)) ||                                                         \
         (BALLOT(LAST(i)) == BALLOT(BLAST(b)) && size[i] > blen[b]))
#define ACKS(b, n)                                                                                 \
    ((acked[(b) * N] >= (n)) + 2 * (acked[(b) * N + 1] >= (n)) +                                   \
     4 * (acked[(b) * N + 2] >= (n)) + 8 * (acked[(b) * N + 3] >= (n)))

/* Set c to the latest configuration in the first n slots of the local log. */
inline config_of(n) {
    c = 0;
    for (k : 1 .. n) {
        if
        :: KIND(slot[i * SLOTS + k - 1]) >= JOINT -> c = KIND(slot[i * SLOTS + k - 1])
        :: else
        fi
    }
}

inline take_log(b) { /* replace the local log with the ballot's */
    for (k : 1 .. blen[b]) {
        slot[i * SLOTS + k - 1] = bslot[(b) * SLOTS + k - 1]
    }
    for (k : blen[b] + 1 .. SLOTS) {
        slot[i * SLOTS + k - 1] = 0
    }
    size[i] = blen[b];
    conf[i] = bconf[b]
}

inline give_log(b) { /* make the local log the ballot's best log */
    for (k : 1 .. size[i]) {
        bslot[(b) * SLOTS + k - 1] = slot[i * SLOTS + k - 1]
    }
    for (k : size[i] + 1 .. SLOTS) {
        bslot[(b) * SLOTS + k - 1] = 0
    }
    blen[b] = size[i];
    bconf[b] = conf[i]
}

inline note_gone(upto) {
    config_of(upto);
    gone2[i] = (c == FINAL || c == UPGRADE || c == ALONE)
}

/* paxos__campaign: a replica that is a storage replica according to its log campaigns at any unused ballot above its
 * promise. */
#define CAMPAIGN(b)                                                                                \
    d_step {                                                                                       \
        owner[b] == 0 && b > promised[i] && MAY_LEAD(conf[i], i) && ALIVE(i) && WILD(b) &&         \
            (!calm || (turn == i && b == BALLOTS + 1 + i)) && !(i == 2 && gone2[i]) ->             \
        owner[b] = i + 1;                                                                          \
        promised[i] = b;                                                                           \
        leads[i] = 0;                                                                              \
        promisers[b] = BIT(i);                                                                     \
        give_log(b)                                                                                \
    }

/* paxos__recv_prepare, and the candidate's handling of the promise. paxos__notify_removed rejects removed candidates.
 * Mutant 31 rejects candidates with a worse log, as Raft does. Mutant 11 adopts nothing. */
#define REFUSES(i, b) ((gone2[i] && owner[b] == 3 && MUTANT != 36) || (MUTANT == 31 && BETTER(i, b)))
#define PROMISE(b)                                                                                 \
    d_step {                                                                                       \
        owner[b] != 0 && owner[b] != i + 1 && b > promised[i] && lead_at[b] == 0 && ALIVE(i) &&    \
            WILD(b) && !REFUSES(i, b) ->                                                           \
        promised[i] = b;                                                                           \
        leads[i] = 0;                                                                              \
        promisers[b] = promisers[b] | BIT(i);                                                      \
        if                                                                                         \
        :: BETTER(i, b) && MUTANT != 11 -> give_log(b)                                             \
        :: else                                                                                    \
        fi                                                                                         \
    }

/* paxos__adopt (adopt.c): runs once the promises are a quorum of the local configuration. The adopted log may contain a
 * different configuration, which then applies. */
#define ADOPT(b)                                                                                   \
    d_step {                                                                                       \
        owner[b] == i + 1 && promised[i] == b && lead_at[b] == 0 && ALIVE(i) && WILD(b) &&         \
            QUORUM(conf[i], promisers[b]) && (size[i] != blen[b] || LAST(i) != BLAST(b)) ->         \
        take_log(b)                                                                                \
    }

/* paxos__candidate_advance and paxos__lead */
#define CAN_WIN(b)                                                                                 \
    (size[i] == blen[b] && LAST(i) == BLAST(b) && QUORUM(conf[i], promisers[b]) &&                  \
     MAY_LEAD(conf[i], i) && blen[b] < (calm -> SLOTS : SLOTS - CALM))
#define WIN(b)                                                                                     \
    d_step {                                                                                       \
        owner[b] == i + 1 && promised[i] == b && lead_at[b] == 0 && ALIVE(i) && WILD(b) &&         \
            CAN_WIN(b) ->                                                                          \
        for (k : 1 .. SLOTS) {                                                                     \
            assert(chosen_by[k - 1] == 0 || chosen_by[k - 1] > b ||                                \
                   chosen[k - 1] == bslot[(b) * SLOTS + k - 1])                                    \
        }                                                                                          \
        assert(STORAGE(conf[i], i));                                                               \
        append(b, LEAD);                                                                           \
        lead_at[b] = blen[b];                                                                      \
        leads[i] = b                                                                               \
    }

inline append(b, kind) { /* paxos__append_own (leader.c) */
    bslot[(b) * SLOTS + blen[b]] = ENTRY(b, kind);
    slot[i * SLOTS + blen[b]] = ENTRY(b, kind);
    blen[b]++;
    size[i] = blen[b];
    acked[(b) * N + i] = blen[b];
    if
    :: kind >= JOINT -> bconf[b] = kind; conf[i] = kind
    :: else
    fi
}

/* paxos__recv_accept: store the leader's log except its last d entries. If the local log matches, its later entries are
 * kept; otherwise it is truncated. */
#define ACCEPT(b, d)                                                                               \
    d_step {                                                                                       \
        lead_at[b] != 0 && owner[b] != i + 1 && (b >= promised[i] || MUTANT == 4) && ALIVE(i) &&   \
            WILD(b) && (VOTER(bconf[b], i) || i == 3) && blen[b] - d + 1 >= lead_at[b] &&          \
            (acked[(b) * N + i] < blen[b] - d || commit[i] < bcommit[b]) ->                        \
        promised[i] = (b > promised[i] -> b : promised[i]);                                        \
        leads[i] = 0;                                                                              \
        same = 1;                                                                                  \
        for (k : 1 .. blen[b] - d) {                                                               \
            if                                                                                     \
            :: same && (k > size[i] || slot[i * SLOTS + k - 1] != bslot[(b) * SLOTS + k - 1]) ->    \
                assert(k > commit[i]); /* I5 */                                                    \
                same = 0                                                                           \
            :: else                                                                                \
            fi;                                                                                    \
            slot[i * SLOTS + k - 1] = bslot[(b) * SLOTS + k - 1]                                   \
        }                                                                                          \
        if                                                                                         \
        :: !same ->                                                                                \
            for (k : blen[b] - d + 1 .. SLOTS) {                                                   \
                slot[i * SLOTS + k - 1] = 0                                                        \
            }                                                                                      \
            size[i] = blen[b] - d                                                                   \
        :: else                                                                                    \
        fi;                                                                                        \
        if                                                                                         \
        :: acked[(b) * N + i] < blen[b] - d -> acked[(b) * N + i] = blen[b] - d                    \
        :: else                                                                                    \
        fi;                                                                                        \
        if                                                                                         \
        :: commit[i] < bcommit[b] -> commit[i] = (bcommit[b] < blen[b] - d -> bcommit[b] : blen[b] - d) \
        :: else                                                                                    \
        fi;                                                                                        \
        config_of(size[i]);                                                        \
        conf[i] = c;                                                                               \
        note_gone(commit[i])                                                                       \
    }

/* advance_commit (leader.c). Mutant 10 commits entries of older ballots by counting replicas. */
#define COMMIT(b, d)                                                                               \
    d_step {                                                                                       \
        leads[i] == b && ALIVE(i) && WILD(b) && blen[b] >= d && blen[b] - d > bcommit[b] &&        \
            (blen[b] - d >= lead_at[b] || MUTANT == 10) &&                                         \
            QUORUM(bconf[b], ACKS(b, blen[b] - d)) ->                                              \
        bcommit[b] = blen[b] - d;                                                                  \
        for (k : 1 .. bcommit[b]) {                                                                \
            assert(chosen[k - 1] == 0 || chosen[k - 1] == bslot[(b) * SLOTS + k - 1]);             \
            chosen[k - 1] = bslot[(b) * SLOTS + k - 1];                                            \
            chosen_by[k - 1] = (chosen_by[k - 1] == 0 || chosen_by[k - 1] > b -> b                 \
                                                                            : chosen_by[k - 1])    \
        }                                                                                          \
        if                                                                                         \
        :: commit[i] < bcommit[b] -> commit[i] = bcommit[b]                                        \
        :: else                                                                                    \
        fi;                                                                                        \
        note_gone(commit[i]);                                                                      \
        served = served || calm                                                                    \
    }

/* A leader can propose if its LEAD is committed, its log has room, and the calm phase has not begun. Mutant 13 allows
 * membership changes before LEAD is committed, and concurrent ones. */
#define SERVES       (leads[i] != 0 && !calm && blen[leads[i]] < SLOTS - CALM)
#define LED          (bcommit[leads[i]] >= lead_at[leads[i]])
#define ALL_COMMITTED (LED && bcommit[leads[i]] == blen[leads[i]])
#define SETTLED      (ALL_COMMITTED || MUTANT == 13)

#define NODE_STEPS(b)                                                                              \
    :: CAMPAIGN(b)                                                                                 \
    :: PROMISE(b)                                                                                  \
    :: ADOPT(b)                                                                                    \
    :: WIN(b)                                                                                      \
    :: ACCEPT(b, 0)                                                                                \
    :: ACCEPT(b, 1)                                                                                \
    :: COMMIT(b, 0)                                                                                \
    :: COMMIT(b, 1)

proctype replica(byte i) {
    do
    NODE_STEPS(1)
    NODE_STEPS(2)
#if BALLOTS > 2
    NODE_STEPS(3)
#endif
#if BALLOTS > 3
    NODE_STEPS(4)
#endif
#if CALM
    NODE_STEPS(BALLOTS + 1)
    NODE_STEPS(BALLOTS + 2)
    NODE_STEPS(BALLOTS + 3)
    NODE_STEPS(BALLOTS + 4)
    :: d_step { /* end a campaign that cannot be won, so that the next replica may try */
        calm && !served && turn == i && i < N &&
            (!ALIVE(i) || !MAY_LEAD(conf[i], i) || (i == 2 && gone2[i]) ||
             (owner[BALLOTS + 1 + i] != 0 && lead_at[BALLOTS + 1 + i] == 0 &&
              (promisers[BALLOTS + 1 + i] & BIT(0) || !ALIVE(0) || REFUSES(0, BALLOTS + 1 + i)) &&
              (promisers[BALLOTS + 1 + i] & BIT(1) || !ALIVE(1) || REFUSES(1, BALLOTS + 1 + i)) &&
              (promisers[BALLOTS + 1 + i] & BIT(2) || !ALIVE(2) || REFUSES(2, BALLOTS + 1 + i)) &&
              (promisers[BALLOTS + 1 + i] & BIT(3) || !ALIVE(3) || REFUSES(3, BALLOTS + 1 + i)) &&
              !(QUORUM(conf[i], promisers[BALLOTS + 1 + i]) &&
                (size[i] != blen[BALLOTS + 1 + i] || LAST(i) != BLAST(BALLOTS + 1 + i))) &&
              !CAN_WIN(BALLOTS + 1 + i))) ->
        turn++
       }
#endif
    :: d_step { SERVES && LED && writes > 0 -> writes--; append(leads[i], WRITE) }
    /* PAXOS_EV_CONFIGURE, once the learner has caught up. Mutant 14 skips the joint configuration. */
    :: d_step { SERVES && SETTLED && bconf[leads[i]] == 0 && MUTANT != 72 &&
                acked[leads[i] * N + 3] >= bcommit[leads[i]] ->
        append(leads[i], (MUTANT == 14 -> FINAL : JOINT)) }
    :: d_step { SERVES && SETTLED && bconf[leads[i]] == 0 && MUTANT == 72 ->
        append(leads[i], ALONE) }
    :: d_step { SERVES && SETTLED && (bconf[leads[i]] == JOINT || bconf[leads[i]] == ALONE) ->
        append(leads[i], FINAL) }
    :: d_step { SERVES && SETTLED && bconf[leads[i]] == FINAL -> append(leads[i], UPGRADE) }
    /* Mutant 15: replica 2 loses its disk and returns under the same ID. */
    :: d_step { MUTANT == 15 && i == 2 && !wiped && !calm ->
        wiped = 1;
        promised[2] = 0;
        size[2] = 0;
        conf[2] = 0;
        commit[2] = 0;
        leads[2] = 0;
        for (k : 1 .. SLOTS) {
            slot[2 * SLOTS + k - 1] = 0
        };
        k = 0 }
    od
}

#if CALM
active proctype weather() {
    atomic {
        !calm ->
        if
        :: down = 0
        :: down = 1
        :: down = 2
        :: down = 3
        :: down = N
        fi;
        calm = 1
    }
}

ltl no_jam { [] (calm -> <> served) }
#endif

/* Initially, replica 0 leads at ballot 1 and its LEAD is committed. */
init {
    atomic {
        d_step {
            for (k : 0 .. 2) {
                promised[k] = 1;
                size[k] = 1;
                slot[k * SLOTS] = ENTRY(1, LEAD);
                commit[k] = 1;
                acked[N + k] = 1
            }
            owner[1] = 1;
            promisers[1] = 7;
            blen[1] = 1;
            bslot[SLOTS] = ENTRY(1, LEAD);
            lead_at[1] = 1;
            bcommit[1] = 1;
            chosen[0] = ENTRY(1, LEAD);
            chosen_by[0] = 1;
            leads[0] = 1
        }
        run replica(0);
        run replica(1);
        run replica(2);
        run replica(3)
    }
}
