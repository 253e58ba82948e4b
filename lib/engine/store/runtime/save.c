#include "engine/store/runtime/save.h"

#include "base/assert.h"
#include "engine/store/runtime/file.h"

#include <stdlib.h>

struct save_job {
    struct store_job job;
    struct tc_list running_link;
    struct store_save save;
    struct tc_fs *fs;
    const char *dir;
    tc_err err;
};

void store__saves_init(struct store *s) {
    tc_list_init(&s->runtime.saves);
    tc_list_init(&s->runtime.low_priority_saves);
    tc_list_init(&s->runtime.running_saves);
}

static tc_err write_files(const struct save_job *j) {
    if (j->save.content.len > STORE_FILE_BYTES_MAX)
        return TC_ELIMIT;
    if (j->save.prepare)
        TC_TRY(j->save.prepare(j->save.user));
    if (j->save.content.len == 0)
        return TC_OK;
    return store__file_save(j->fs, j->dir, j->save.name, tc_buf_slice(&j->save.content));
}

static void run_save(struct store_job *job) {
    struct save_job *j = TC_CONTAINER(job, struct save_job, job);
    j->err = write_files(j);
}

static void end_save(struct store *s, struct store_job *job) {
    struct save_job *j = TC_CONTAINER(job, struct save_job, job);
    tc_list_remove(&j->running_link);
    s->runtime.saves_running--;
    j->save.done(s, j->save.user, job->cancelled || s->runtime.failed ? TC_ECLOSED : j->err);
    tc_buf_deinit(&j->save.content);
    free(j);
}

void store__save_begin(struct store *s, const struct store_save *save) {
    struct save_job *j = malloc(sizeof *j);
    TC_ASSERT(j != NULL);
    *j = (struct save_job){.job = {.r = save->r, .run = run_save, .done = end_save},
                           .save = *save,
                           .fs = s->env.fs,
                           .dir = s->dir};
    if (save->r)
        save->r->jobs_out++;
    tc_list_init(&j->job.link);
    tc_list_push_back(save->low_priority ? &s->runtime.low_priority_saves : &s->runtime.saves,
                      &j->job.link);
}

static bool must_wait(const struct store *s, const struct store_save *save) {
    const struct tc_list *running = &s->runtime.running_saves;
    for (struct tc_list *at = running->next; at != running; at = at->next)
        if (save->is_barrier ||
            strcmp(save->name, TC_CONTAINER(at, struct save_job, running_link)->save.name) == 0)
            return true;
    return false;
}

static struct store_job *take_from(struct store *s, struct tc_list *queue) {
    for (struct tc_list *at = queue->next; at != queue; at = at->next) {
        struct save_job *j = TC_CONTAINER(at, struct save_job, job.link);
        if (must_wait(s, &j->save))
            continue;
        tc_list_remove(at);
        tc_list_init(&j->running_link);
        tc_list_push_back(&s->runtime.running_saves, &j->running_link);
        s->runtime.saves_running++;
        return &j->job;
    }
    return NULL;
}

static struct store_job *next_save(struct store *s) {
    struct store_job *j = take_from(s, &s->runtime.saves);
    return j ? j : take_from(s, &s->runtime.low_priority_saves);
}

struct store_job *store_save_take(struct store *s) {
    return s->runtime.saves_running < STORE_SAVERS ? next_save(s) : NULL;
}

bool store_job_is_save(const struct store_job *j) {
    return j->run == run_save;
}

bool store__save_run_next(struct store *s) {
    struct store_job *j = next_save(s);
    if (j == NULL)
        return false;
    store_job_run(j);
    store_job_done(s, j);
    return true;
}

void store__saves_cancel(struct store *s) {
    for (struct store_job *j; (j = next_save(s)) != NULL; store_job_done(s, j))
        j->cancelled = true;
}
