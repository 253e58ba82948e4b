/* sim_context: a function that runs on its own stack, and takes turns with a scheduler that runs on
 * the thread's stack. Only one thread may use contexts. */
#ifndef TC_SIM_CONTEXT_H
#define TC_SIM_CONTEXT_H

#include <stddef.h>
#include <ucontext.h>

struct sim_context {
    ucontext_t start;
    void *jump[5]; /* of __builtin_setjmp */
    bool started;
    void (*run)(void);
    void *stack;
    void *fake_stack; /* the sanitizer's */
};

/* `run` starts when the context is first entered, and must not return. */
void sim_context_init(struct sim_context *c, void (*run)(void));
void sim_context_deinit(struct sim_context *c);
/* Run the context until it leaves. Only the scheduler calls this. */
void sim_context_enter(struct sim_context *c);
void sim_context_leave(struct sim_context *c, bool forever);

#endif
