/* Which of a group's manifests counts: the newest version. How the next one is stored.
 *
 * Versions follow on each other, and old ones are removed. A gap between them is the trace of a
 * second line: an archiver was shown a store without the first one and began at version 1. Both
 * lines are of one log, which the storage nodes' chain hashes prove; the one that reaches further
 * counts, and goes on above both. */
#include "engine/archive/manifest.h"

#include "base/assert.h"

#include <stdio.h>
#include <stdlib.h>

enum {
    LINES_MAX = 4,
    LISTED_AGAIN = 5, /* times that a listed manifest may be gone when it is read */
};

struct lines {
    uint64_t ends[LINES_MAX]; /* the last version before each gap, and of all; the newest ones */
    size_t count;
    char last[OBJSTORE_KEY_BYTES_MAX + 1]; /* key */
};

static void remember(void *user, const char *key, uint64_t size_bytes) {
    (void)size_bytes;
    struct lines *l = user;
    memcpy(l->last, key, strlen(key) + 1);
    uint64_t version = strtoull(strrchr(key, '/') + 1, NULL, 10);
    if (l->count > 0 && version == l->ends[l->count - 1] + 1) {
        l->ends[l->count - 1] = version;
        return;
    }
    if (l->count == LINES_MAX)
        memmove(l->ends, l->ends + 1, --l->count * sizeof *l->ends);
    l->ends[l->count++] = version;
}

/* Keys list in byte order, which zero-padded versions make the order of versions. */
static tc_err find_lines(struct objstore *o, uint64_t group_id, struct lines *l) {
    char prefix[ARCHIVE_OBJECT_KEY_BYTES];
    archive_manifest_key(group_id, 0, prefix);
    *(strrchr(prefix, '/') + 1) = 0;
    bool more = true;
    *l = (struct lines){0};
    while (more)
        TC_TRY(objstore_list(o, prefix, l->count ? l->last : NULL, remember, l, &more));
    return l->count ? TC_OK : TC_ENOTFOUND;
}

static tc_err read_version(struct objstore *o, uint64_t group_id, uint64_t version,
                           struct archive_manifest *ret) {
    char key[ARCHIVE_OBJECT_KEY_BYTES];
    struct tc_buf object = {0};
    struct archive_manifest m = {0};
    archive_manifest_key(group_id, version, key);
    tc_err err = objstore_get(o, key, &object);
    if (err == TC_OK)
        err = archive_manifest_decode(tc_buf_slice(&object), &m);
    tc_buf_deinit(&object);
    if (err == TC_OK && (m.group_id != group_id || m.version != version)) {
        archive_manifest_deinit(&m);
        err = TC_ECORRUPT;
    }
    if (err == TC_OK)
        *ret = m;
    return err;
}

static uint64_t last_of(const struct archive_manifest *m) {
    uint64_t chain = 0;
    return archive_manifest_last(m, &chain);
}

/* Take over what the other one has behind the end of m, if it continues that. */
static bool go_on_with(struct archive_manifest *m, const struct archive_manifest *other) {
    uint64_t last = last_of(m);
    for (size_t i = 0; i < other->segment_count; i++)
        if (other->segments[i].first > last &&
            archive_manifest_add_segment(m, &other->segments[i]) != TC_OK)
            break;
    return last_of(m) == last_of(other);
}

static uint64_t last_ballot(const struct archive_manifest *m) {
    return m->segment_count > 0 ? m->segments[m->segment_count - 1].last_ballot : 0;
}

/* An older line counts when it reaches further; one that cannot be read does not. Ballots rise
 * along a log, so a longer line that ends in a lower ballot was discarded by a restore. */
static void prefer_longer(struct objstore *o, uint64_t group_id, const struct lines *l,
                          struct archive_manifest *m) {
    for (size_t i = 0; i + 1 < l->count; i++) {
        struct archive_manifest other = {0};
        if (read_version(o, group_id, l->ends[i], &other) != TC_OK)
            continue;
        if (last_of(&other) > last_of(m) && last_ballot(&other) >= last_ballot(m) &&
            !go_on_with(m, &other)) {
            struct archive_manifest shorter = *m;
            *m = other;
            m->version = shorter.version; /* the next one is stored above both */
            other = shorter;
        }
        archive_manifest_deinit(&other);
    }
}

tc_err archive_manifest_load(struct objstore *o, uint64_t group_id,
                             struct archive_manifest *ret_manifest) {
    struct lines l;
    tc_err err = TC_ENOTFOUND;
    /* A writer may remove the newest of a listing a moment later: then there are newer ones. That
     * it is gone never means that the group has none. */
    for (int i = 0; i < LISTED_AGAIN && err == TC_ENOTFOUND; i++) {
        TC_TRY(find_lines(o, group_id, &l));
        err = read_version(o, group_id, l.ends[l.count - 1], ret_manifest);
    }
    if (err == TC_OK)
        prefer_longer(o, group_id, &l, ret_manifest);
    return err == TC_ENOTFOUND ? TC_EUNAVAILABLE : err;
}

/* ---- the next version */

/* Old versions are removed, so a writer whose manifest has become old meanwhile finds the next
 * number free again; but then there is a higher one. It loses the race that it never saw, and what
 * it stored is no trace of a second line. */
static tc_err check_newest(struct objstore *o, const struct archive_manifest *m, const char *key) {
    struct lines l;
    tc_err err = find_lines(o, m->group_id, &l);
    if (err == TC_ENOTFOUND || (err == TC_OK && l.ends[l.count - 1] <= m->version))
        return TC_OK; /* a listing may be behind */
    TC_TRY(err);
    TC_TRY(objstore_remove(o, key));
    return TC_EEXISTS;
}

tc_err archive_manifest_store(struct objstore *o, struct archive_manifest *m) {
    TC_ASSERT(archive_manifest_check(m, NULL) == TC_OK);
    char key[ARCHIVE_OBJECT_KEY_BYTES];
    struct tc_buf object = {0};
    m->version++;
    archive_manifest_encode(m, &object);
    archive_manifest_key(m->group_id, m->version, key);
    tc_err err = objstore_put(o, key, tc_buf_slice(&object));
    tc_buf_deinit(&object);
    if (err == TC_OK)
        err = check_newest(o, m, key);
    if (err != TC_OK) {
        m->version--;
        return err;
    }
    if (m->version > ARCHIVE_MANIFESTS_KEPT) {
        archive_manifest_key(m->group_id, m->version - ARCHIVE_MANIFESTS_KEPT, key);
        /* An old version that stays does no harm. */
        TC_IGNORE(objstore_remove(o, key));
    }
    return TC_OK;
}
