/* Saves small files (runtime/file.h) on other threads, so that the store does not wait for a sync.
 *
 * Saves run concurrently and end in any order, except that two saves of one file never overlap.
 * They have their own queue, so that they never wait for a checkpoint.
 */
#ifndef TC_ENGINE_STORE_RUNTIME_SAVE_H
#define TC_ENGINE_STORE_RUNTIME_SAVE_H

#include "engine/store/runtime/runtime.h"

struct store_save {
    char name[64];
    struct tc_buf content; /* if empty, only `prepare` runs */
    struct replica *r;     /* is not freed before the save has ended; may be NULL */
    bool low_priority;     /* neither a client request nor healing waits for this save */
    bool is_barrier;       /* with low_priority: start only after all earlier saves have ended */
    /* Runs first, on the saving thread. If it fails, the file is not saved. May be NULL. */
    tc_err (*prepare)(void *user);
    /* Runs on the store's thread. `err` is TC_ECLOSED if the store is being closed or has failed,
     * TC_ELIMIT if the content is too large, or the result of `prepare` or store__file_save. */
    void (*done)(struct store *s, void *user, tc_err err);
    void *user;
};

void store__saves_init(struct store *s);
/* Queue the save, and take ownership of its content. */
void store__save_begin(struct store *s, const struct store_save *save);
/* Run the next queued save on this thread. Returns false if there is none. */
bool store__save_run_next(struct store *s);
/* End all queued saves with TC_ECLOSED. */
void store__saves_cancel(struct store *s);

#endif
