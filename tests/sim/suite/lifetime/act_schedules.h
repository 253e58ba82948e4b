/* The periodic work of tercet-backup in the lifetime scenario. */
#ifndef TC_SIM_SUITE_LIFETIME_ACT_SCHEDULES_H
#define TC_SIM_SUITE_LIFETIME_ACT_SCHEDULES_H

/* Does nothing if the seed has no tercet-backup. */
void life_act_schedule_backups(void);

#endif
