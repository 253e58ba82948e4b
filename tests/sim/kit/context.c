#include "sim/kit/context.h"

#include "base/assert.h"

#include <sys/mman.h>

#ifdef __SANITIZE_ADDRESS__
#include <sanitizer/asan_interface.h>
#endif

enum {
    STACK_BYTES = 1 << 20,
};

static struct {
    struct sim_context context;
    const void *stack_bottom;
    size_t stack_bytes;
    struct sim_context *entered;
} scheduler;

/* ---- switching; the sanitizer must know which stack is in use */

static void before_switch(void **fake_stack, const void *bottom, size_t bytes) {
#ifdef __SANITIZE_ADDRESS__
    __sanitizer_start_switch_fiber(fake_stack, bottom, bytes);
#else
    (void)fake_stack, (void)bottom, (void)bytes;
#endif
}

static void after_switch(void *fake_stack, const void **bottom, size_t *bytes) {
#ifdef __SANITIZE_ADDRESS__
    __sanitizer_finish_switch_fiber(fake_stack, bottom, bytes);
#else
    (void)fake_stack, (void)bottom, (void)bytes;
#endif
}

/* Clang has no __builtin_setjmp on arm64. */
#if defined(__SANITIZE_ADDRESS__) || (defined(__clang__) && defined(__aarch64__))
static void switch_context(struct sim_context *from, struct sim_context *to) {
    swapcontext(&from->start, &to->start);
}
#else
__attribute__((noinline)) static void resume_context(struct sim_context *to) {
    if (to->started)
        __builtin_longjmp(to->jump, 1);
    setcontext(&to->start);
}

/* swapcontext makes a system call for the signal mask, which would take a sixth of a run's time. */
__attribute__((noinline)) static void switch_context(struct sim_context *from,
                                                     struct sim_context *to) {
    from->started = true;
    if (__builtin_setjmp(from->jump) == 0)
        resume_context(to);
}
#endif

void sim_context_enter(struct sim_context *c) {
    scheduler.entered = c;
    before_switch(&scheduler.context.fake_stack, c->stack, STACK_BYTES);
    switch_context(&scheduler.context, c);
    after_switch(scheduler.context.fake_stack, NULL, NULL);
}

void sim_context_leave(struct sim_context *c, bool forever) {
    before_switch(forever ? NULL : &c->fake_stack, scheduler.stack_bottom, scheduler.stack_bytes);
    switch_context(c, &scheduler.context);
    after_switch(c->fake_stack, &scheduler.stack_bottom, &scheduler.stack_bytes);
}

/* ---- stacks */

static void begin(void) {
    after_switch(NULL, &scheduler.stack_bottom, &scheduler.stack_bytes);
    scheduler.entered->run();
}

void sim_context_init(struct sim_context *c, void (*run)(void)) {
    *c = (struct sim_context){.run = run};
    c->stack = mmap(NULL, STACK_BYTES, PROT_READ | PROT_WRITE,
                    MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    TC_ASSERT(c->stack != MAP_FAILED);
#ifdef __SANITIZE_ADDRESS__
    __asan_unpoison_memory_region(c->stack, STACK_BYTES); /* clear the marks of an earlier stack */
#endif
    int err = getcontext(&c->start);
    TC_ASSERT(err == 0);
    c->start.uc_stack.ss_sp = c->stack;
    c->start.uc_stack.ss_size = STACK_BYTES;
    makecontext(&c->start, begin, 0);
}

void sim_context_deinit(struct sim_context *c) {
    munmap(c->stack, STACK_BYTES);
}
