#include "transfer/find.h"

#include "base/array.h"
#include "base/assert.h"
#include "base/hash.h"
#include "base/map.h"
#include "transfer/format/json_members.h"
#include "transfer/layout.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

#define DATA_DIRECTORY "data/"

enum {
    MANIFEST_BYTES_MAX = 256 * 1024 * 1024,
};

__attribute__((format(printf, 3, 4))) static tc_err fail_find(struct transfer_found *f, tc_err err,
                                                              const char *fmt, ...) {
    va_list args;
    va_start(args, fmt);
    (void)vsnprintf(f->why, sizeof f->why, fmt, args);
    va_end(args);
    return err;
}

void transfer_found_deinit(struct transfer_found *f) {
    tc_buf_deinit(&f->names);
    free(f->files);
    *f = (struct transfer_found){0};
}

static struct transfer_found_file *add_found_file(struct transfer_found *f, const char *name,
                                                  uint64_t bytes, uint64_t version) {
    TC_GROW(f->files, f->count);
    f->files[f->count++] = (struct transfer_found_file){.name_at = f->names.len,
                                                        .bytes = bytes,
                                                        .version = version,
                                                        .items = TRANSFER_ITEMS_UNKNOWN};
    f->bytes += bytes;
    tc_buf_append(&f->names, name, strlen(name) + 1);
    return &f->files[f->count - 1];
}

/* ---- all files under the prefix */

static const char *last_part(const char *name) {
    TC_ASSERT(name != NULL);
    const char *slash = strrchr(name, '/');
    return slash ? slash + 1 : name;
}

static bool ends_with(const char *text, const char *end) {
    size_t n = strlen(text), m = strlen(end);
    return n >= m && strcmp(text + n - m, end) == 0;
}

/* Return true for the files that file managers and office programs leave in directories. */
static bool is_desktop_file(const char *last) {
    return strcmp(last, "desktop.ini") == 0 || strcmp(last, "Thumbs.db") == 0 ||
           strncmp(last, "~$", 2) == 0;
}

/* A dot that is part of the prefix does not hide a file, because the user typed it. */
static bool is_auxiliary_file(const char *name, size_t prefix_len) {
    const char *last = last_part(name);
    const size_t typed = strnlen(name, prefix_len);
    const bool hidden =
        (typed == 0 && name[0] == '.') || strstr(name + typed - (typed > 0), "/.") != NULL;
    return hidden || is_desktop_file(last) || strcmp(last, "_started") == 0 ||
           strcmp(last, "_SUCCESS") == 0 || strcmp(last, TRANSFER_FILES) == 0 ||
           ends_with(last, "_$folder$") || ends_with(last, ".md5") ||
           ends_with(last, ".checksum") || ends_with(last, TRANSFER_STATE_SUFFIX) ||
           ends_with(last, TRANSFER_BAD_SUFFIX);
}

struct listing_summary {
    const struct transfer_place *place;
    struct transfer_found all;
    struct tc_buf summary; /* name of the first manifest */
    size_t prefix_len;
    size_t summaries;
    size_t begun; /* number of _started markers, one per export */
};

static void visit_listed_file(void *user, const char *name, uint64_t bytes) {
    struct listing_summary *l = user;
    l->begun += strcmp(last_part(name), "_started") == 0;
    if (strcmp(last_part(name), TRANSFER_SUMMARY) == 0) {
        if (l->summaries++ == 0)
            tc_buf_append(&l->summary, name, strlen(name) + 1);
    } else if (!is_auxiliary_file(name, l->prefix_len) && l->all.count < TRANSFER_FILES_MAX + 1) {
        (void)add_found_file(&l->all, name, bytes, l->place->version);
    }
}

/* ---- files listed in a manifest */

/* Maps the keys in a manifest to names in this place. The keys refer to the bucket that the export
 * was written to, and the export may have been copied since. The key prefix `there` is replaced by
 * `here`. */
struct prefix_mapping {
    struct tc_slice there;
    struct tc_slice here;
    struct tc_slice scope; /* all data files must begin with this */
};

static tc_err map_manifest_key(struct transfer_found *f, const struct prefix_mapping *m,
                               struct tc_slice key, struct tc_buf *ret_name) {
    tc_buf_clear(ret_name);
    if (!tc_slice_has_prefix(key, m->there) || memchr(key.data, 0, key.len))
        return fail_find(
            f, TC_EINVAL,
            "the manifest names %.*s, which is outside the export's directory; copy the "
            "export again",
            TC_SLICE_ARGS(key));
    tc_buf_append_slice(ret_name, m->here);
    tc_buf_append_slice(ret_name, tc_slice_from(key, m->there.len));
    tc_buf_append_u8(ret_name, 0);
    /* The directory in `here` comes from the listing. Only the rest comes from the manifest. */
    size_t trusted = m->here.len;
    while (trusted > 0 && m->here.data[trusted - 1] != '/')
        trusted--;
    if (!transfer_name_ok((const char *)ret_name->data + trusted))
        return fail_find(
            f, TC_EINVAL,
            "the manifest names %.*s, which is not a valid relative path; copy the export again",
            TC_SLICE_ARGS(key));
    return TC_OK;
}

/* This comes before any access to the object, whose errors would reveal whether it exists. */
static tc_err check_scope(struct transfer_found *f, const struct prefix_mapping *m,
                          const char *name) {
    if (tc_slice_has_prefix(tc_slice_str(name), m->scope))
        return TC_OK;
    return fail_find(f, TC_ECORRUPT, "%s",
                     f->link.incremental
                         ? "the prefix holds an incremental export; apply it with `tercet import`"
                         : "the manifest names objects outside the prefix; use the export's "
                           "directory as the prefix");
}

static tc_err read_manifest(struct transfer_found *f, struct transfer_place *place,
                            const char *name, struct tc_buf *out) {
    tc_err err = transfer_place_read_all(place, name, MANIFEST_BYTES_MAX, out);
    return err == TC_OK ? err : fail_find(f, err, "%s: %s", name, transfer_place_why(place, err));
}

static tc_err add_listed(struct transfer_found *f, const char *name, uint64_t bytes,
                         uint64_t version, const struct transfer_data_file *listed) {
    const struct tc_slice md5 = listed->md5;
    if (md5.len > 0 && (md5.len != TRANSFER_MD5_BYTES - 1 || memchr(md5.data, 0, md5.len)))
        return fail_find(f, TC_ECORRUPT, "the manifest's md5Checksum for %s is not a base64 MD5",
                         name);
    struct transfer_found_file *file = add_found_file(f, name, bytes, version);
    if (listed->has_items)
        file->items = listed->items;
    if (md5.len > 0)
        memcpy(file->md5, md5.data, md5.len);
    return TC_OK;
}

/* A file list that has lost lines is still well formed; only the total reveals the loss. */
static tc_err check_total(struct transfer_found *f, const struct transfer_summary *s) {
    uint64_t total = 0;
    for (size_t i = 0; i < f->count; i++) {
        if (f->files[i].items == TRANSFER_ITEMS_UNKNOWN)
            return TC_OK;
        total += f->files[i].items;
    }
    if (!s->has_items || s->items == total)
        return TC_OK;
    return fail_find(f, TC_ECORRUPT,
                     "%s reports %" PRIu64 " items, but the files listed in %s add up to %" PRIu64
                     " items; copy the export again",
                     TRANSFER_SUMMARY, s->items, TRANSFER_FILES, total);
}

static tc_err add_manifest_files(struct transfer_found *f, struct transfer_place *place,
                                 struct tc_slice lines, const struct prefix_mapping *m) {
    struct tc_arena arena = {0};
    struct tc_buf name = {0};
    tc_err err = TC_OK;
    while (lines.len > 0 && err == TC_OK) {
        struct transfer_data_file file;
        uint64_t bytes = 0;
        struct tc_slice line = tc_slice_cut(&lines, '\n');
        if (line.len == 0 || (line.len == 1 && line.data[0] == '\r'))
            continue;
        tc_arena_reset(&arena);
        err = transfer_data_file_read(line, &arena, &file);
        if (err != TC_OK)
            err = fail_find(
                f, err, "%s has a line that is not a valid data file entry; copy the export again",
                TRANSFER_FILES);
        if (err == TC_OK)
            err = map_manifest_key(f, m, file.key, &name);
        if (err == TC_OK)
            err = check_scope(f, m, (const char *)name.data);
        if (err == TC_OK && f->count == TRANSFER_FILES_MAX)
            err =
                fail_find(f, TC_ELIMIT, "found more than %d files; split them into several imports",
                          (int)TRANSFER_FILES_MAX);
        if (err == TC_OK) {
            err = transfer_place_size(place, (const char *)name.data, &bytes);
            if (err != TC_OK)
                err = fail_find(f, err, "the manifest names %s: %s", (const char *)name.data,
                                transfer_place_why(place, err));
        }
        TC_ASSERT(err != TC_OK || name.data != NULL);
        if (err == TC_OK)
            err = add_listed(f, (const char *)name.data, bytes, place->version, &file);
    }
    tc_buf_deinit(&name);
    tc_arena_deinit(&arena);
    return err;
}

static tc_err find_by_manifest(struct transfer_found *f, struct transfer_place *place,
                               struct tc_slice scope, const char *summary_name) {
    struct tc_arena arena = {0};
    struct tc_buf text = {0}, files = {0}, name = {0};
    struct transfer_summary s;
    tc_err err = read_manifest(f, place, summary_name, &text);
    if (err == TC_OK && transfer_summary_read(tc_buf_slice(&text), &arena, &s) != TC_OK)
        err = fail_find(f, TC_EINVAL, "%s is not a valid export manifest; copy the export again",
                        summary_name);
    if (err == TC_OK) {
        f->link = transfer_link_of(&s);
        /* Both names end in AWSDynamoDB/ID/. Remove as much of that as they share to get the
         * prefixes. */
        struct tc_slice here = tc_slice_str(summary_name), there = s.files_key;
        here.len -= strlen(TRANSFER_SUMMARY);
        there.len -= there.len < strlen(TRANSFER_FILES) ? there.len : strlen(TRANSFER_FILES);
        for (int slashes = 0; here.len > 0 && there.len > 0; here.len--, there.len--) {
            const uint8_t c = here.data[here.len - 1];
            if (c != there.data[there.len - 1] || (c == '/' && ++slashes == 3))
                break;
        }
        const struct prefix_mapping m = {.there = there, .here = here, .scope = scope};
        err = map_manifest_key(f, &m, s.files_key, &name);
        if (err == TC_OK && strcmp(last_part((const char *)name.data), TRANSFER_FILES) != 0)
            err = check_scope(f, &m, (const char *)name.data);
        if (err == TC_OK)
            err = read_manifest(f, place, (const char *)name.data, &files);
        if (err == TC_OK)
            err = add_manifest_files(f, place, tc_buf_slice(&files), &m);
        if (err == TC_OK)
            err = check_total(f, &s);
    }
    f->has_manifest = true;
    tc_arena_deinit(&arena);
    tc_buf_deinit(&text);
    tc_buf_deinit(&files);
    tc_buf_deinit(&name);
    return err;
}

static void count_unlisted(struct transfer_found *f, const struct transfer_found *all) {
    struct tc_map listed = {0};
    for (size_t i = 0; i < f->count; i++)
        tc_map_put(&listed, tc_slice_str(transfer_found_name(f, i)), f);
    for (size_t i = 0; i < all->count; i++) {
        const char *name = transfer_found_name(all, i);
        if (tc_map_get(&listed, tc_slice_str(name)) == NULL && f->unlisted++ == 0)
            (void)snprintf(f->first_unlisted, sizeof f->first_unlisted, "%s", name);
    }
    tc_map_deinit(&listed);
}

/* ---- the manifest of Data Pipeline and EMR:
 * {"name":"DynamoDB-export","version":3,"entries":[{"url":"s3://BUCKET/PATH/FILE"},...]} */

static bool get_string(struct json_reader r, const char *member, struct tc_slice *ret) {
    return transfer_find_member(&r, tc_slice_str(member)) && json_string(&r, ret) == TC_OK;
}

/* Remove the manifest's entries from `unlisted`, which has the last parts of the files' names. */
static tc_err match_pipeline_entries(struct transfer_found *f, struct json_reader r,
                                     struct tc_map *unlisted) {
    size_t count = 0;
    bool valid = transfer_find_member(&r, TC_SLICE_LIT("entries")) && json_array_begin(&r) == TC_OK;
    for (; valid && transfer_next_element(&r); count++) {
        struct tc_slice url = TC_SLICE_EMPTY, name = TC_SLICE_EMPTY;
        valid = get_string(r, "url", &url) && url.len > 0 && json_skip(&r) == TC_OK;
        if (!valid)
            break;
        while (url.len > 0)
            name = tc_slice_cut(&url, '/');
        if (tc_map_get(unlisted, name) == NULL)
            return fail_find(f, TC_ENOTFOUND,
                             "the manifest names %.*s, which is missing; copy the export again",
                             TC_SLICE_ARGS(name));
        tc_map_del(unlisted, name);
    }
    if (!valid || r.err != TC_OK)
        return fail_find(f, TC_EINVAL, "the file \"manifest\" is damaged; copy the export again");
    if (count == f->count)
        return TC_OK;
    return fail_find(f, TC_ECORRUPT,
                     "found %zu files, but the export's manifest names %zu; import one export at a "
                     "time, without other files",
                     f->count, count);
}

static tc_err apply_pipeline_manifest(struct transfer_found *f, struct transfer_place *place) {
    size_t at = 0;
    while (at < f->count && strcmp(last_part(transfer_found_name(f, at)), "manifest") != 0)
        at++;
    if (at == f->count)
        return TC_OK;
    struct tc_arena arena = {0};
    struct tc_buf text = {0};
    struct tc_map unlisted = {0};
    struct tc_slice name;
    tc_err err = read_manifest(f, place, transfer_found_name(f, at), &text);
    tc_buf_append_u8(&text, '\n');
    const struct json_reader r = json_reader(tc_buf_slice(&text), &arena, JSON_DEPTH_MAX);
    if (err == TC_OK && get_string(r, "name", &name) &&
        transfer_is_named(name, "DynamoDB-export")) {
        f->bytes -= f->files[at].bytes;
        memmove(f->files + at, f->files + at + 1, (--f->count - at) * sizeof *f->files);
        for (size_t i = 0; i < f->count; i++)
            tc_map_put(&unlisted, tc_slice_str(last_part(transfer_found_name(f, i))), f);
        err = match_pipeline_entries(f, r, &unlisted);
    }
    tc_map_deinit(&unlisted);
    tc_buf_deinit(&text);
    tc_arena_deinit(&arena);
    return err;
}

/* ---- a manifest next to the data directory */

/* Return true if the prefix selects exactly one directory, and that directory is called "data".
 * ret_parent_len: how much of its files' names comes before "data/". */
static bool is_data_directory(const struct transfer_found *all, const char *prefix,
                              size_t *ret_parent_len) {
    const char *first = transfer_found_name(all, 0);
    const size_t len = (size_t)(last_part(first) - first), n = strlen(DATA_DIRECTORY);
    if (len < n || strlen(prefix) > len || memcmp(first + len - n, DATA_DIRECTORY, n) != 0 ||
        (len > n && first[len - n - 1] != '/'))
        return false;
    for (size_t i = 1; i < all->count; i++)
        if (strncmp(transfer_found_name(all, i), first, len) != 0)
            return false;
    *ret_parent_len = len - n;
    return true;
}

/* Set *ret_status to TC_OK if the file exists. Credentials may be limited to the prefix, so a file
 * that they may not read is no error. */
static tc_err probe_file(struct transfer_found *f, struct transfer_place *place, const char *name,
                         tc_err *ret_status) {
    uint64_t bytes = 0;
    const tc_err err = *ret_status = transfer_place_size(place, name, &bytes);
    if (err == TC_OK || err == TC_ENOTFOUND || err == TC_EAUTH || err == TC_EINVAL)
        return TC_OK;
    return fail_find(f, err, "%s: %s", name, transfer_place_why(place, err));
}

/* Handle a listing without a manifest. Moves `all` into f, unless a manifest is found next to the
 * listed directory. */
static tc_err find_by_listing(struct transfer_found *f, struct transfer_place *place,
                              const char *prefix, struct tc_slice scope,
                              struct transfer_found *all) {
    char name[TRANSFER_NAME_BYTES_MAX + sizeof TRANSFER_SUMMARY];
    const char *first = transfer_found_name(all, 0);
    size_t len = 0;
    tc_err started = TC_ENOTFOUND, summary = TC_ENOTFOUND;
    if (is_data_directory(all, prefix, &len)) {
        (void)snprintf(name, sizeof name, "%.*s_started", (int)len, first);
        TC_TRY(probe_file(f, place, name, &started));
        (void)snprintf(name, sizeof name, "%.*s" TRANSFER_SUMMARY, (int)len, first);
        TC_TRY(probe_file(f, place, name, &summary));
    }
    if (summary != TC_OK) {
        *f = *all;
        f->unfinished = started == TC_OK;
        f->summary_is_denied = summary == TC_EAUTH;
        *all = (struct transfer_found){0};
        return apply_pipeline_manifest(f, place);
    }
    TC_TRY(find_by_manifest(f, place, scope, name));
    if (all->count <= f->count)
        return TC_OK;
    return fail_find(f, TC_ECORRUPT,
                     "%.*s" DATA_DIRECTORY
                     " has %zu files, but the export's manifest names %zu; remove "
                     "the other files, or copy the files to import to another directory",
                     (int)len, first, all->count, f->count);
}

static tc_err find_files(struct transfer_place *place, const char *prefix, struct tc_slice scope,
                         struct transfer_found *ret) {
    struct listing_summary l = {.place = place, .prefix_len = strlen(prefix)};
    *ret = (struct transfer_found){0};
    tc_err err = transfer_place_list(place, prefix, visit_listed_file, &l);
    ret->is_empty = err == TC_OK && l.summaries + l.begun + l.all.count == 0;
    if (err != TC_OK)
        err = fail_find(ret, err, "%s", transfer_place_why(place, err));
    else if (l.summaries > 1)
        err = fail_find(ret, TC_EINVAL,
                        "found %zu exports; add the subdirectory of the one to import to the path, "
                        "such as %.*s",
                        l.summaries, (int)(l.summary.len - 1 - strlen(TRANSFER_SUMMARY)),
                        (const char *)l.summary.data);
    else if (l.summaries == 1)
        err = find_by_manifest(ret, place, scope, (const char *)l.summary.data);
    else if (l.begun > 0)
        err = fail_find(
            ret, TC_EINVAL,
            "the export is incomplete: it has no %s. Wait for it to finish, or specify its "
            "data directory to import the files written so far",
            TRANSFER_SUMMARY);
    else if (ret->is_empty)
        err = fail_find(ret, TC_ENOTFOUND, "no files found; check the path or prefix");
    else if (l.all.count > TRANSFER_FILES_MAX)
        err = fail_find(ret, TC_ELIMIT, "found more than %d files; split them into several imports",
                        (int)TRANSFER_FILES_MAX);
    else
        err = find_by_listing(ret, place, prefix, scope, &l.all);
    if (err == TC_OK && ret->has_manifest)
        count_unlisted(ret, &l.all);
    ret->skips_unfinished = l.summaries == 1 && l.begun > 1;
    transfer_found_deinit(&l.all);
    tc_buf_deinit(&l.summary);
    return err;
}

tc_err transfer_find(struct transfer_place *place, const char *prefix, struct transfer_found *ret) {
    return find_files(place, prefix, /* scope= */ TC_SLICE_LIT(""), ret);
}

tc_err transfer_find_confined(struct transfer_place *place, const char *prefix,
                              struct transfer_found *ret) {
    return find_files(place, prefix, tc_slice_str(prefix), ret);
}

void transfer_own_file_name(const char *table, const char *suffix, size_t bytes_max,
                            char ret_name[TRANSFER_OWN_NAME_BYTES_MAX + 1]) {
    char hash[sizeof "~0123456789abcdef"] = "";
    size_t kept = strlen(table);
    TC_ASSERT(bytes_max <= TRANSFER_OWN_NAME_BYTES_MAX && sizeof hash + strlen(suffix) < bytes_max);
    if (kept + strlen(suffix) > bytes_max) {
        (void)snprintf(hash, sizeof hash, "~%016" PRIx64, tc_hash64(tc_slice_str(table), 0));
        kept = bytes_max - strlen(hash) - strlen(suffix);
    }
    (void)snprintf(ret_name, bytes_max + 1, "%.*s%s%s", (int)kept, table, hash, suffix);
}
