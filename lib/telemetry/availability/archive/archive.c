#include "telemetry/availability/archive/archive.h"

#include "proto/bytes.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#define REPORTS "availability/reports/"
#define DAYS    "availability/days/"

enum {
    KEY_BYTES = 80,
    SEQUENCE_DIGITS = 10,
    READ_ATTEMPTS = 3,
};

/* ---- lists of keys, KEY_BYTES each */

static size_t key_count(const struct tc_buf *keys) {
    return keys->len / KEY_BYTES;
}

static const char *key_at(const struct tc_buf *keys, size_t at) {
    return (const char *)keys->data + at * KEY_BYTES;
}

struct listing {
    struct tc_buf *keys;
    char last[OBJSTORE_KEY_BYTES_MAX + 1];
};

static void add_key(void *user, const char *key, uint64_t size_bytes) {
    struct listing *l = user;
    (void)size_bytes;
    (void)snprintf(l->last, sizeof l->last, "%s", key);
    if (strlen(key) < KEY_BYTES)
        (void)snprintf((char *)tc_buf_extend(l->keys, KEY_BYTES), KEY_BYTES, "%s", key);
}

static tc_err list_keys(struct objstore *store, const char *prefix, struct tc_buf *ret_keys) {
    struct listing l = {.keys = ret_keys};
    char after[sizeof l.last] = "";
    for (bool more = true; more; memcpy(after, l.last, sizeof after))
        TC_TRY(objstore_list(store, prefix, after[0] ? after : NULL, add_key, &l, &more));
    return TC_OK;
}

static bool is_replaced(const struct tc_buf *keys, size_t at) {
    const char *key = key_at(keys, at);
    return at + 1 < key_count(keys) &&
           strncmp(key, key_at(keys, at + 1), strlen(key) - SEQUENCE_DIGITS) == 0;
}

/* ---- reports */

static tc_err remove_replaced(struct objstore *store, const char *prefix) {
    struct tc_buf keys = {0};
    tc_err err = list_keys(store, prefix, &keys);
    for (size_t i = 0; err == TC_OK && i + 1 < key_count(&keys); i++)
        err = objstore_remove(store, key_at(&keys, i));
    tc_buf_deinit(&keys);
    return err;
}

tc_err availability_archive_store(struct objstore *store,
                                  const Tercet__Pb__AvailabilityReport *report, uint64_t now_hour) {
    char key[KEY_BYTES];
    uint32_t day = report->hour / 24;
    Tercet__Pb__AvailabilityDay *counts = availability_unpack(proto_slice(report->counts), day);
    if (counts == NULL)
        return TC_EINVAL;
    tercet__pb__availability_day__free_unpacked(counts, NULL);
    if (now_hour >= availability_deadline_hour(day))
        return TC_ESTALE;
    (void)snprintf(key, sizeof key,
                   REPORTS "%06" PRIu32 "/%02" PRIu32 "-%016" PRIx64 "-%010" PRIu32, day,
                   report->hour % 24, report->reporter, report->sequence);
    TC_TRY(objstore_put(store, key, proto_slice(report->counts)));
    key[strlen(key) - SEQUENCE_DIGITS] = '\0';
    return remove_replaced(store, key);
}

/* The latest hour is read first, because its reports may be replaced at any moment.
 *   Errors   TC_ENOTFOUND  a report was deleted after it had been listed */
static tc_err sum_reports(struct objstore *store, uint32_t day, const struct tc_buf *keys,
                          struct tc_buf *out) {
    struct availability_tally tally = {.day = day};
    struct tc_buf bytes = {0};
    tc_err err = TC_OK;
    for (size_t i = key_count(keys); err == TC_OK && i-- > 0; tc_buf_clear(&bytes)) {
        if (is_replaced(keys, i))
            continue;
        err = objstore_get(store, key_at(keys, i), &bytes);
        if (err == TC_OK)
            err = availability_tally_merge(&tally, tc_buf_slice(&bytes));
        tally.damaged_reports += err == TC_ECORRUPT;
        err = err == TC_ECORRUPT ? TC_OK : err;
    }
    if (err == TC_OK)
        availability_tally_pack(&tally, /* as_totals= */ true, out);
    availability_tally_deinit(&tally);
    tc_buf_deinit(&bytes);
    return err;
}

/* ---- days */

/* List the reports first and read the totals second. If the totals do not exist yet, then none of
 * the day's reports had been replaced by them at the time of the listing. */
static tc_err read_day(struct objstore *store, uint32_t day, struct tc_buf *ret_keys,
                       struct tc_buf *out) {
    char key[KEY_BYTES];
    (void)snprintf(key, sizeof key, REPORTS "%06" PRIu32 "/", day);
    tc_buf_clear(ret_keys);
    TC_TRY(list_keys(store, key, ret_keys));
    (void)snprintf(key, sizeof key, DAYS "%06" PRIu32, day);
    tc_err err = objstore_get(store, key, out);
    return err == TC_ENOTFOUND ? sum_reports(store, day, ret_keys, out) : err;
}

tc_err availability_archive_read(struct objstore *store, uint32_t day, struct tc_buf *out) {
    struct tc_buf keys = {0};
    tc_err err = TC_ENOTFOUND;
    for (int attempt = 0; err == TC_ENOTFOUND && attempt < READ_ATTEMPTS; attempt++)
        err = read_day(store, day, &keys, out);
    tc_buf_deinit(&keys);
    return err == TC_ENOTFOUND ? TC_EBUSY : err;
}

static tc_err close_day(struct objstore *store, uint32_t day) {
    char key[KEY_BYTES];
    struct tc_buf keys = {0}, totals = {0};
    (void)snprintf(key, sizeof key, DAYS "%06" PRIu32, day);
    tc_err err = read_day(store, day, &keys, &totals);
    if (err == TC_OK)
        err = objstore_put(store, key, tc_buf_slice(&totals));
    if (err == TC_OK || err == TC_EEXISTS) /* another scrubber may have been first */
        err = objstore_sync(store, key);
    for (size_t i = 0; err == TC_OK && i < key_count(&keys); i++)
        err = objstore_remove(store, key_at(&keys, i));
    tc_buf_deinit(&keys);
    tc_buf_deinit(&totals);
    return err;
}

tc_err availability_archive_close_days(struct objstore *store, uint64_t now_hour) {
    struct tc_buf keys = {0};
    tc_err err = list_keys(store, REPORTS, &keys);
    size_t count = err == TC_OK ? key_count(&keys) : 0;
    uint32_t closed = 0;
    for (size_t i = 0; i < count; i++) {
        uint32_t day = (uint32_t)strtoul(key_at(&keys, i) + strlen(REPORTS), NULL, 10);
        if (day == closed || now_hour <= availability_deadline_hour(day))
            continue;
        closed = day;
        tc_err failure = close_day(store, day);
        err = err == TC_OK ? failure : err;
    }
    tc_buf_deinit(&keys);
    return err;
}
