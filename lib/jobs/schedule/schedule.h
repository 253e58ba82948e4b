/* Backup schedules: their syntax, and which backups to create and delete.
 *
 * Time is divided into periods, counted from 1970 in UTC. The backups of one table with one period
 * length form a series. Retention counts backups and ignores their age, so a backup is deleted only
 * when newer ones have replaced it, whatever the clock says.
 *
 * The functions are pure.
 */
#ifndef TC_JOBS_SCHEDULE_SCHEDULE_H
#define TC_JOBS_SCHEDULE_SCHEDULE_H

#include "base/buf.h"
#include "proto/table.pb-c.h"

enum {
    BACKUP_SCHEDULES_MAX = 64,
    BACKUP_SCHEDULE_NUMBER_MAX = 9999, /* of units in a period, and of backups to keep */
    BACKUP_SCHEDULE_NAME_BYTES = 40,
};

struct backup_schedule {
    uint64_t period_ms;
    uint32_t keep;
    bool by_tag;
    struct tc_slice selector; /* NAME or PREFIX* for tables; KEY=VALUE for tags */
};

struct backup_schedules {
    struct backup_schedule at[BACKUP_SCHEDULES_MAX];
    size_t count;
};

/* Parse text such as "every 1d keep 7 table music; every 1h keep 24 tag env=prod". The result
 * points into `text`. Return false and append the reason if the text is invalid. */
bool backup_schedules_parse(struct tc_slice text, struct backup_schedules *ret,
                            struct tc_buf *ret_problem);
/* Internal tables are never selected. */
bool backup_schedule_selects(const struct backup_schedule *s, const Tercet__Pb__TableDescriptor *d);
/* Return true if schedule i decides on a series of the table. Of the schedules that select the
 * table and have the same period, that is the first one that keeps the most. */
bool backup_schedule_governs(const struct backup_schedules *all, size_t i,
                             const Tercet__Pb__TableDescriptor *d);
/* Format the name of the schedule's backups, which depends only on the length of the period. */
void backup_schedule_name(const struct backup_schedule *s,
                          char ret_name[BACKUP_SCHEDULE_NAME_BYTES]);

enum scheduled_state {
    SCHEDULED_UNUSABLE, /* being created, or damaged */
    SCHEDULED_AVAILABLE,
    SCHEDULED_PROVEN, /* available, and has been read completely */
};

struct scheduled_backup {
    uint64_t created_ms;
    enum scheduled_state state;
};

struct backup_decision {
    bool creates;        /* the current period has no backup */
    size_t delete_count; /* of the oldest backups */
    uint64_t overdue_ms; /* for how long a usable backup has been due */
};

/* Decide on a series, which is sorted oldest first. Backups of future periods are neither counted
 * nor deleted. */
struct backup_decision backup_schedule_decide(const struct backup_schedule *s,
                                              const struct scheduled_backup *series, size_t count,
                                              uint64_t now_ms);

#endif
