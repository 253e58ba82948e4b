#include "event_file.h"

#include "engine/store/store_events.h"
#include "proto/arena.h"

enum {
    SAVE_INTERVAL_MS = 10000,
};

static void load(struct event_file *f) {
    struct tc_arena arena = {0};
    struct tc_buf packed = {0};
    const Tercet__Pb__EventBatch *batch = NULL;
    const tc_err err = store_load_events(&f->fs.fs, f->directory, &packed);
    if (err == TC_OK)
        batch =
            proto_arena_unpack(&arena, &tercet__pb__event_batch__descriptor, tc_buf_slice(&packed));
    if (batch) /* any time is accepted, because the clock may not have been set yet */
        events_merge(f->events, EVENTS_ALL_KINDS, batch, /* now_ms= */ INT64_MAX);
    else if (err != TC_ENOTFOUND)
        DAEMON_WARN(f->log,
                    "cannot read the saved events, will copy them from other daemons: err=%s",
                    tc_err_name(err == TC_OK ? TC_ECORRUPT : err));
    tc_buf_deinit(&packed);
    tc_arena_deinit(&arena);
}

static uint64_t save(void *user) {
    struct event_file *f = user;
    if (!f->is_allowed || events_sequence(f->events) == f->saved_sequence)
        return SAVE_INTERVAL_MS;
    struct tc_arena arena = {0};
    const Tercet__Pb__EventBatch *batch = events_after(f->events, /* sequence= */ 0, &arena);
    const tc_err err =
        store_save_events(&f->fs.fs, f->directory, proto_arena_pack(&arena, &batch->base));
    if (err == TC_OK)
        f->saved_sequence = batch->sequence;
    else
        DAEMON_WARN(f->log, "cannot save the history of events: err=%s", tc_err_name(err));
    tc_arena_deinit(&arena);
    return SAVE_INTERVAL_MS;
}

tc_err event_file_start(struct event_file *f) {
    const struct daemon_periodic_config task = {
        .name = "event-file", .run = save, .user = f, .is_aligned = true};
    posix_fs_init(&f->fs);
    load(f);
    return daemon_periodic_start(&task, &f->task);
}

void event_file_stop(struct event_file *f) {
    if (f->task == NULL)
        return;
    daemon_periodic_stop(f->task);
    f->task = NULL;
    (void)save(f);
}
