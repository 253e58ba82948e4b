/* Decides which groups and global indexes are due for a deep scrub, and in what order.
 *
 * A deep scrub costs in proportion to what its subject stores. It is therefore due once a given
 * share of that amount has been written, which makes the total cost proportional to the writes. A
 * subject is also due if it needs attention (it is damaged, its last check did not run, or its
 * archive needs a snapshot or trimming), and if its last result is too old.
 *
 * Each deep run makes a plan: it calls scrub_schedule_begin, adds all its subjects, and calls
 * scrub_schedule_end. It then takes the due subjects from the queue and records their results. A
 * subject stays due until it has a result, even if a new plan is made.
 *
 * The module does no I/O. Times are wall times. Memory: about 150 bytes per subject.
 */
#ifndef TC_SCRUB_SCHEDULE_H
#define TC_SCRUB_SCHEDULE_H

#include <stddef.h>
#include <stdint.h>

struct scrub_schedule;

/* What has happened to a subject since its last deep scrub. The amounts may be in any one unit. */
struct scrub_backlog {
    uint64_t written;
    uint64_t stored;   /* at the time of that scrub */
    bool needs_upkeep; /* a deep scrub would write a snapshot, trim the archive or delete garbage */
    bool is_partial;   /* the latest writes are not included yet */
};

struct scrub_subject {
    uint64_t id;       /* a group ID, or the table ID of a global index */
    uint64_t position; /* changes with every write; for a group, its last log index */
    uint64_t items;
    uint32_t written_percent; /* due when this much of it has been written; 0: after any write */
    bool ignores_writes;      /* new writes alone do not make it due */
    bool is_suspect;          /* a node reports that its replica is damaged */
    bool delays_retry;        /* a check that did not run would fail again now */
};

struct scrub_schedule_config {
    uint64_t age_max_ms;
    /* Subjects that are equally urgent are ordered by this, so that a scrubber that keeps
     * restarting does not always begin with the same ones. */
    uint64_t seed;
    /* Measure the backlog since since_position, which is 0 for a subject without a result. This is
     * called only for subjects that were written to. Return false if the backlog is not known; the
     * subject is then due. */
    bool (*measure)(void *user, const struct scrub_subject *subject, uint64_t since_position,
                    struct scrub_backlog *ret_backlog);
    /* Called when a subject is removed from the schedule. */
    void (*forget)(void *user, uint64_t id);
    void *user;
};

struct scrub_schedule *scrub_schedule_new(const struct scrub_schedule_config *config);
/* NULL is a no-op. */
void scrub_schedule_free(struct scrub_schedule *s);
/* Discard all results, so that every subject is due in the next plan. */
void scrub_schedule_reset(struct scrub_schedule *s);

void scrub_schedule_begin(struct scrub_schedule *s);
void scrub_schedule_add(struct scrub_schedule *s, const struct scrub_subject *subject,
                        uint64_t now_ms);
/* If `is_complete`, remove the subjects that were not added to this plan. */
void scrub_schedule_end(struct scrub_schedule *s, bool is_complete);

/* The rest of the queue. Subjects that changed come before those that are merely old, and within
 * each kind, those that have waited longest come first. */
struct scrub_queue {
    size_t count;
    uint64_t since_ms; /* when the one that has waited longest became due; 0: none is due */
    uint64_t next_id;
    bool next_is_routine; /* it and all later ones are due only because of their age */
};
struct scrub_queue scrub_schedule_queue(const struct scrub_schedule *s);
/* Remove the first subject from the queue, which must not be empty. */
void scrub_schedule_pop(struct scrub_schedule *s);

enum scrub_outcome {
    SCRUB_OUTCOME_CLEAN,
    SCRUB_OUTCOME_NOT_RUN,
    SCRUB_OUTCOME_DAMAGED,
};
/* Record the result of a deep scrub at `position`. Its age is counted from verified_ms. */
void scrub_schedule_record(struct scrub_schedule *s, uint64_t id, uint64_t position,
                           enum scrub_outcome outcome, uint64_t verified_ms);
/* Record that a quick scrub found damage. */
void scrub_schedule_record_damage(struct scrub_schedule *s, uint64_t id);
/* Return true if damage was found, and no deep scrub has been clean since. */
bool scrub_schedule_is_damaged(const struct scrub_schedule *s, uint64_t id);

#endif
