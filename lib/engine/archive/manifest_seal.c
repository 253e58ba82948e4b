/* Chooses the runs of the next manifest version, and stores those that are new.
 *
 * A run whose entries are unchanged is kept. The entries between kept runs become new runs, and so
 * do those at the end once there are enough of them. Appending therefore produces many short runs.
 * They are merged by the next store that is not an append, normally the scrubber's, so that the
 * archiver's writes stay small and a reader needs few requests. */
#include "engine/archive/manifest_private.h"

#include "base/array.h"
#include "base/assert.h"

enum {
    SHORT_BELOW = MANIFEST_RUN_ENTRIES_MAX / 2, /* shorter runs may be merged */
    MERGED_FROM = 32,                           /* consecutive short runs that trigger a merge */
    APPENDED_RUNS_MAX = 2560, /* above this an append merges too, which bounds the manifest */
};

bool manifest__may_append(const struct archive_manifest *m) {
    size_t runs = 0;
    for (unsigned list = 0; list < ARCHIVE_LISTS; list++)
        runs += m->runs[list].count;
    return runs <= APPENDED_RUNS_MAX;
}

struct sealing {
    struct objstore *store;
    const struct archive_manifest *m;
    enum manifest_list_id list;
    struct archive_runs *runs; /* the result so far */
    size_t cap;
};

static void add_run(struct sealing *s, const struct archive_run *run) {
    TC_RESERVE(s->runs->at, s->cap, s->runs->count + 1, s->m->runs[s->list].count + 1);
    s->runs->at[s->runs->count++] = *run;
    s->runs->entries += run->count;
}

/* Make new runs of the entries between the last run and position end. */
static tc_err seal_up_to(struct sealing *s, size_t end) {
    while (s->runs->entries < end) {
        struct archive_run run;
        size_t left = end - s->runs->entries;
        uint32_t count =
            left < MANIFEST_RUN_ENTRIES_MAX ? (uint32_t)left : MANIFEST_RUN_ENTRIES_MAX;
        TC_TRY(manifest__put_run(s->store, s->m, s->list, s->runs->entries, count, &run));
        add_run(s, &run);
    }
    return TC_OK;
}

/* Remove long sequences of short runs from `found`, so that their entries are merged into new
 * runs. */
static size_t without_short_runs(struct manifest_match *found, size_t count) {
    size_t left = 0, stretch = 0;
    for (size_t i = 0; i < count; i++) {
        if (found[i].run.count >= SHORT_BELOW) {
            left -= stretch >= MERGED_FROM ? stretch : 0;
            stretch = 0;
        } else {
            stretch++;
        }
        found[left++] = found[i];
    }
    return left - (stretch >= MERGED_FROM ? stretch : 0);
}

static tc_err keep_unchanged(struct sealing *s) {
    size_t count = 0;
    tc_err err = TC_OK;
    struct manifest_match *found = manifest__match(s->m, s->list, &count);
    count = without_short_runs(found, count);
    for (size_t i = 0; i < count && err == TC_OK; i++) {
        err = seal_up_to(s, found[i].at);
        add_run(s, &found[i].run);
    }
    free(found);
    return err;
}

static tc_err seal_list(struct sealing *s, bool appended) {
    const struct archive_runs *before = &s->m->runs[s->list];
    size_t total = manifest__count(s->m, s->list);
    for (size_t i = 0; i < before->count && appended; i++)
        add_run(s, &before->at[i]);
    if (!appended)
        TC_TRY(keep_unchanged(s));
    TC_ASSERT(s->runs->entries <= total);
    bool full = total - s->runs->entries >= manifest__kind(s->list)->inline_max;
    return full ? seal_up_to(s, total) : TC_OK;
}

tc_err manifest__seal(struct objstore *o, const struct archive_manifest *m, bool appended,
                      struct archive_runs ret_runs[ARCHIVE_LISTS]) {
    for (unsigned list = 0; list < ARCHIVE_LISTS; list++) {
        struct sealing s = {.store = o, .m = m, .list = list, .runs = &ret_runs[list]};
        TC_TRY(seal_list(&s, appended));
    }
    return TC_OK;
}
