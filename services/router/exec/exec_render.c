#include "router/exec/exec_render.h"

#include "daemon/compute/compute.h"

struct rendering {
    struct compute_job job;
    void (*render)(void *state);
    void *state;
};

static void run_rendering(struct compute_job *job, unsigned thread_index) {
    const struct rendering *r = TC_CONTAINER(job, struct rendering, job);
    (void)thread_index;
    r->render(r->state);
}

void exec__render(struct exec_op *op, uint64_t table_id, size_t item_bytes,
                  void (*render)(void *state)) {
    struct rendering *r = tc_arena_calloc(op->req->arena, 1, sizeof *r);
    TC_ASSERT(r != NULL);
    *r = (struct rendering){{.run = run_rendering, .owner = table_id}, render, op->state};
    if (item_bytes < COMPUTE_BYTES_MIN || !compute_pool_submit(op->exec->pool, &r->job))
        render(op->state);
}
