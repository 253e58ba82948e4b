/* The queue of jobs for the shell's worker thread. */
#include "base/assert.h"
#include "engine/store/runtime/runtime.h"

#include <stdlib.h>

void store__job_add(struct store *s, struct replica *r, struct store_job *j) {
    TC_ASSERT(j->run != NULL && j->done != NULL);
    j->r = r;
    if (r)
        r->jobs_out++;
    tc_list_init(&j->link);
    tc_list_push_back(&s->runtime.jobs, &j->link);
    s->runtime.job_count++;
}

void store__job_add_slow(struct store *s, struct replica *r, struct store_job *j) {
    store__job_add(s, r, j);
    tc_list_remove(&j->link);
    s->runtime.job_count--;
    tc_list_push_back(&s->runtime.slow_jobs, &j->link);
}

void store__jobs_tick(struct store *s) {
    struct tc_list *node = tc_list_pop_front(&s->runtime.slow_jobs);
    if (node == NULL)
        return;
    tc_list_push_back(&s->runtime.jobs, node);
    s->runtime.job_count++;
}

struct store_job *store_job_take(struct store *s) {
    struct tc_list *node = tc_list_pop_front(&s->runtime.jobs);
    if (node == NULL)
        return NULL;
    s->runtime.job_count--;
    return TC_CONTAINER(node, struct store_job, link);
}

void store_job_run(struct store_job *j) {
    j->run(j);
}

void store_job_done(struct store *s, struct store_job *j) {
    if (j->r) {
        TC_ASSERT(j->r->jobs_out > 0);
        j->r->jobs_out--;
    }
    j->done(s, j);
}

void store__jobs_cancel(struct store *s) {
    while (!tc_list_empty(&s->runtime.slow_jobs))
        store__jobs_tick(s);
    for (struct store_job *j = store_job_take(s); j; j = store_job_take(s)) {
        j->cancelled = true;
        store_job_done(s, j);
    }
}

/* ---- closing deleted files */

/* Even freeing one block can wait for the device. Small files get only a few descriptors, though,
 * because thousands of tables may be deleted at once. */
enum {
    SMALL_FILE_BYTES = 128 << 10,
    SMALL_CLOSES_MAX = 32,
};

struct close_job {
    struct store_job job;
    struct tc_file *file;
};

static void close_run(struct store_job *j) {
    tc_file_close(TC_CONTAINER(j, struct close_job, job)->file);
}

bool store_job_is_close(const struct store_job *j) {
    return j->run == close_run;
}

static void close_done(struct store *s, struct store_job *j) {
    s->runtime.closing_count--;
    if (j->cancelled)
        close_run(j);
    free(TC_CONTAINER(j, struct close_job, job));
}

void store__job_close_take(void *user, struct tc_file *file) {
    struct store *s = user;
    uint64_t bytes = 0;
    if (s->runtime.closing_count >= SMALL_CLOSES_MAX && tc_file_size(file, &bytes) == TC_OK &&
        bytes < SMALL_FILE_BYTES) {
        tc_file_close(file);
        return;
    }
    s->runtime.closing_count++;
    struct close_job *c = malloc(sizeof *c);
    TC_ASSERT(c != NULL);
    *c = (struct close_job){.job = {.run = close_run, .done = close_done}, .file = file};
    store__job_add(s, NULL, &c->job);
}
