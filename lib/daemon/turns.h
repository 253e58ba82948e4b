/* turns: whether this daemon's threads take turns with others (SCHED_BATCH, see sched(7)).
 *
 * `tercet local` starts its daemons so: a thread that a message wakes waits until the running one
 * rests, and then finds several messages. That halves the CPU of a read. But beside programs that
 * never rest, each message waits for the scheduler's tick, several milliseconds. Threads that wait
 * much longer than they run therefore interrupt others again, and later try anew to take turns.
 * A daemon that was started under another scheduling class keeps it.
 */
#ifndef TC_DAEMON_TURNS_H
#define TC_DAEMON_TURNS_H

#include <stdbool.h>
#include <stdint.h>

struct daemon_turns {
    bool taken;                             /* zero: this class is none of our business */
    bool behind;                            /* it goes on taking turns, however long it waits */
    unsigned waits;                         /* looks in a row that found it so */
    uint64_t rest_ms;                       /* how long the last attempt was given up for */
    uint64_t run_ns;                        /* of all threads, until the last look */
    uint64_t wait_ns;                       /* the same: ready to run while another one ran */
    uint64_t recent_run_ns, recent_wait_ns; /* in the last looks, older ones halved each time */
};

/* One look at what threads ran and waited since they began. Decides taken; returns ms until the
 * next look. Pure. */
int daemon_turns_decide(struct daemon_turns *t, uint64_t run_ns, uint64_t wait_ns);

/* The same for this process: reads /proc, sets its threads' class. Returns ms for poll(2), -1 for
 * never again. t is zero at first. */
int daemon_turns_look(struct daemon_turns *t);

/* Clients wait for the calling thread. While its daemon does not take turns it has a short time
 * slice: beside programs that never rest it would else be woken at the next tick only, up to 4 ms
 * after its write to the disk is done. */
void daemon_turns_urgent(void);

/* No client waits for this daemon: if it takes turns it always will, and unless it was given a nice
 * value they come after those of others. Call it before the first thread is started. */
void daemon_turns_behind(struct daemon_turns *t);

/* The calling thread runs only while no other wants to (SCHED_IDLE), or as others do again; that
 * may not be permitted, and then it stays as it is. For work of minutes that nobody waits for by
 * the millisecond. */
void daemon_turns_last(bool last);

#endif
