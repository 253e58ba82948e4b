/* Deletes obsolete bundles after a delay that lets their readers finish.
 *
 * Each bundle records its time and the floor. Once a bundle is older than the delay, those below
 * its floor may be deleted. The delay therefore continues across restarts. */
#include "engine/intake/intake_private.h"

#include "base/minmax.h"

#include <stdio.h>
#include <stdlib.h>

enum {
    DELETED_MAX = 32, /* bundles deleted per step */
    SAMPLES = 32,     /* approximate number of bundles that are read during one delay */
    RETRY_MS = 60000, /* offers wait while a request times out, so it is not repeated sooner */
    /* The newest bundles stay whatever the delay and the clock are. An archiver that reuses a
     * deleted number must find a higher one, even in a stale listing. */
    KEPT_MIN = 32,
};

static void note_lowest(void *user, const char *key, uint64_t size_bytes) {
    uint64_t *lowest = user;
    (void)size_bytes;
    if (*lowest == 0)
        *lowest = strtoull(key + strlen(ARCHIVE_BUNDLE_PREFIX), NULL, 10);
}

/* A bundle that cannot be read is skipped, because a later one has at least the same floor. */
static tc_err read_next_sample(struct intake *in) {
    struct intake_floor_sample *sample = &in->old.sample;
    char key[ARCHIVE_OBJECT_KEY_BYTES];
    struct tc_buf object = {0}, scratch = {0};
    struct archive_bundle b;
    const uint64_t after = max_u64(sample->number, min_u64(in->old.lowest, in->tails->number) - 1);
    sample->number = after + max_u64(1, (in->tails->number - after) / SAMPLES);
    archive_bundle_key(sample->number, key);
    tc_err err = objstore_get(in->store, key, &object);
    if (err == TC_OK)
        err = archive_bundle_decode(tc_buf_slice(&object), &scratch, &b);
    if (err == TC_OK)
        *sample = (struct intake_floor_sample){sample->number, b.floor, b.wall_ms};
    tc_buf_deinit(&object);
    tc_buf_deinit(&scratch);
    return err == TC_ENOTFOUND || err == TC_ECORRUPT || err == TC_ELIMIT ? TC_OK : err;
}

/* Make in->old.floor follow the floor with the deletion delay. A sample from the future is skipped,
 * because a clock that was wrong could otherwise stop the deletion for years. */
static tc_err follow_floor(struct intake *in, uint64_t now_ms, bool *progressed) {
    struct intake_old_bundles *o = &in->old;
    if (o->sample.at_ms <= now_ms) {
        if (now_ms - o->sample.at_ms < in->delete_after_ms)
            return TC_OK;
        o->floor = max_u64(o->floor, o->sample.floor);
    }
    if (o->sample.number >= in->tails->number)
        return TC_OK;
    *progressed = true;
    return read_next_sample(in);
}

static tc_err delete_batch(struct intake *in, bool *progressed) {
    struct intake_old_bundles *o = &in->old;
    char key[ARCHIVE_OBJECT_KEY_BYTES];
    const uint64_t end =
        min_u64(min_u64(o->floor, in->tails->floor), in->tails->number + 1 - KEPT_MIN);
    if (o->lowest >= end)
        return TC_OK;
    TC_TRY(intake__check_timeline(in));
    if (!in->tails_known)
        return TC_OK; /* the cluster was restored */
    for (int i = 0; i < DELETED_MAX && o->lowest < end; i++, o->lowest++) {
        archive_bundle_key(o->lowest, key);
        TC_TRY(objstore_remove(in->store, key));
    }
    *progressed = true;
    return TC_OK;
}

static tc_err trim_step(struct intake *in, uint64_t now_ms, bool *progressed) {
    uint64_t *lowest = &in->old.lowest;
    bool more = false;
    /* Another archiver may have made the damaged bundle obsolete while this one had no offers. */
    if (in->tails->damaged != 0 && in->old.failed_ms != 0) {
        TC_TRY(intake__check_timeline(in));
        if (!in->tails_known)
            return TC_OK; /* the cluster was restored */
        TC_TRY(intake__read_bundles(in));
    }
    if (*lowest == 0)
        TC_TRY(objstore_list(in->store, ARCHIVE_BUNDLE_PREFIX, NULL, note_lowest, lowest, &more));
    if (*lowest == 0)
        return TC_EUNAVAILABLE; /* the listing is stale */
    TC_TRY(follow_floor(in, now_ms, progressed));
    return delete_batch(in, progressed);
}

bool intake__trim_bundles(struct intake *in, uint64_t now_ms) {
    char key[ARCHIVE_OBJECT_KEY_BYTES];
    bool progressed = false;
    const bool is_paused = now_ms >= in->old.failed_ms && now_ms - in->old.failed_ms < RETRY_MS;
    if (is_paused || !in->tails_known || in->tails->number <= KEPT_MIN)
        return false;
    const tc_err err = trim_step(in, now_ms, &progressed);
    if (err != TC_OK) {
        (void)snprintf(in->why, sizeof in->why, "%s", objstore_error_text(in->store, err));
    } else if (!progressed && in->tails->damaged != 0) { /* it holds the floor back */
        archive_bundle_key(in->tails->damaged, key);
        (void)snprintf(in->why, sizeof in->why, "%s is missing or damaged", key);
    } else {
        if (in->tails->damaged == 0)
            in->old.failed_ms = 0;
        return progressed;
    }
    in->counters.trims_failed++;
    in->old.failed_ms = now_ms;
    return false;
}

bool intake_trim_is_failing(const struct intake *in) {
    return in->tails_known && in->old.failed_ms != 0;
}
