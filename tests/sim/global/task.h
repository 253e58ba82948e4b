/* Tasks are coroutines in virtual time. Everything in this simulator runs in one. */
#ifndef TC_SIM_GLOBAL_TASK_H
#define TC_SIM_GLOBAL_TASK_H

#include <stdint.h>

struct task;

/* The task is valid until `run` returns. */
struct task *task_start(void (*run)(void *arg), void *arg);
struct task *task_self(void);
uint64_t task_now_ms(void);
/* Block until that time, or until task_wake. UINT64_MAX is no limit. */
void task_wait(uint64_t until_ms);
void task_wake(struct task *t);
/* Block for this long, even if the task is woken. */
void task_sleep(uint64_t ms);
/* Start the clock again, and run `first` and all tasks that follow from it to their ends. */
void task_run_all(void (*first)(void *arg));

#endif
