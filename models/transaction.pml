/* Deciding a transaction and resolving its locks. The model has two attempts of one client request, one item in the
 * primary partition ("home") and one in another group. README.md maps the steps to the C functions.
 *
 * Each group is modeled as durable and sequential. The primary's fencing tokens ("pass") and its fence live only in the
 * current leader's memory. Messages persist forever and may arrive in any order and any number of times. A coordinator
 * fails by taking no more steps.
 *
 * Properties: each item is written at most once; no attempt commits after the client was told that the request was
 * canceled; a lock that the outcome names is never released without its write; both items are written before the
 * outcome is forgotten. See README.md for MUTANT.
 */
#ifndef MUTANT
#define MUTANT 0
#endif
#define A 2 /* attempts, counted from 1 */

#define COMMITTED 1
#define CANCELLED 2
#define BEFORE    3 /* another attempt of the request was committed */
#define GIVEN_UP  4 /* the client is told that the request is in progress */

/* The primary partition's durable state. */
byte outcome; /* the attempt that was committed */
byte outcome_lock;
byte home_writes;
/* The memory of the primary partition's leader. */
byte term = 1;
byte number = 1;
byte fence = 1;

/* The other group, durable. */
byte holder; /* attempt that has the item locked */
byte lock;
byte made; /* locks so far */
byte item_writes;

/* Attempts. */
byte pass_term[A + 1];
byte pass_number[A + 1];
byte owner[LOCKS + 1]; /* the attempt that PREPARE granted this lock to */
byte named[A + 1];     /* the lock that its DECIDE names; 0 if not sent */
byte told[A + 1];

byte verdict[LOCKS + 1]; /* the primary's decision about each lock */
bit forgotten;

#define VALID(a)                                                                                   \
    ((pass_term[a] == term || MUTANT == 81) && (pass_number[a] >= fence || MUTANT == 83))
#define NAMED (holder == outcome && (lock == outcome_lock || MUTANT == 80))

inline set_fence() {
    number++;
    fence = number
}

inline write_item() {
    item_writes++;
    assert(item_writes == 1);
    holder = 0;
    lock = 0
}

inline drop_lock() {
    assert(outcome == 0 || holder != outcome || lock != outcome_lock);
    holder = 0;
    lock = 0
}

inline tell(a, what) {
    if
    :: told[a] == 0 -> told[a] = what
    :: else -> skip
    fi
}

/* The request is fresh: no attempt has been reported as canceled yet. */
#define FRESH (told[1] != CANCELLED && told[2] != CANCELLED)

inline attempt(a) {
    if
    :: pass_number[a] == 0 && !forgotten && (FRESH || MUTANT == 84) -> /* BEGIN */
        pass_term[a] = term;
        pass_number[a] = number
    :: pass_number[a] != 0 && holder == 0 && made < LOCKS -> /* PREPARE arrives, possibly again */
        made++;
        lock = made;
        holder = a;
        owner[lock] = a
    :: named[a] == 0 && told[a] == 0 -> /* DECIDE is sent */
        if
        :: MUTANT == 86 && pass_number[a] != 0 -> pass_term[a] = term; pass_number[a] = number
        :: else -> skip
        fi;
        if
        :: owner[1] == a -> named[a] = 1
        :: LOCKS > 1 && owner[2 % (LOCKS + 1)] == a -> named[a] = 2
        :: LOCKS > 2 && owner[3 % (LOCKS + 1)] == a -> named[a] = 3
        :: outcome != 0 -> told[a] = BEFORE
        :: else -> /* abort instead, setting a fence before reporting it */
            if
            :: MUTANT != 85 -> set_fence()
            :: else -> skip
            fi;
            told[a] = CANCELLED
        fi
    :: named[a] != 0 && outcome == a -> tell(a, COMMITTED); assert(told[a] != CANCELLED)
    :: named[a] != 0 && outcome != 0 && outcome != a -> set_fence(); tell(a, BEFORE)
    :: named[a] != 0 && outcome == 0 && VALID(a) -> /* the commit point */
        assert(told[1] != CANCELLED && told[2] != CANCELLED && home_writes == 0);
        outcome = a;
        outcome_lock = named[a];
        home_writes++
    :: named[a] != 0 && outcome == 0 && VALID(a) -> /* its condition is not met */
        if
        :: MUTANT != 82 -> set_fence()
        :: else -> skip
        fi;
        tell(a, CANCELLED)
    :: named[a] != 0 && outcome == 0 && !VALID(a) -> tell(a, GIVEN_UP)
    :: named[a] != 0 && outcome == 0 && told[a] == 0 -> set_fence(); told[a] = CANCELLED /* in doubt */
    :: told[a] == COMMITTED && holder == a && lock == named[a] -> write_item() /* FINISH */
    :: told[a] >= CANCELLED && holder == a -> drop_lock()
    fi
}

init {
    byte n;
    do
    :: number < NUMBERS && made <= LOCKS -> atomic {
        if
        :: attempt(1)
        :: attempt(2)
        :: holder != 0 && verdict[lock] == 0 -> /* the locked group sends FENCE */
            if
            :: outcome != 0 && NAMED -> verdict[lock] = COMMITTED
            :: outcome != 0 && !NAMED -> set_fence(); verdict[lock] = CANCELLED
            :: outcome == 0 -> set_fence(); verdict[lock] = CANCELLED
            fi
        :: holder != 0 && verdict[lock] == COMMITTED -> write_item()
        :: holder != 0 && verdict[lock] == CANCELLED -> drop_lock()
        :: term < TERMS -> term++; number = 1; fence = 1 /* leader change */
        :: outcome != 0 && !(holder == outcome && lock == outcome_lock) -> /* ten minutes later */
            assert(item_writes == 1);
            set_fence();
            forgotten = 1;
            outcome = 0
        fi
    }
    od
}
