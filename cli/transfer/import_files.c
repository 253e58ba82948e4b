#include "import.h"

#include "base/assert.h"
#include "bucket_retry.h"
#include "transfer/layout.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

static char *copy(const char *text) {
    char *c = strdup(text);
    TC_ASSERT(c != NULL);
    return c;
}

static void add_file(struct import_files *f, struct import_file file) {
    if ((f->count & (f->count - 1)) == 0) {
        size_t cap = f->count ? f->count * 2 : 1;
        f->files = realloc(f->files, cap * sizeof *f->files);
        TC_ASSERT(f->files != NULL);
    }
    f->files[f->count++] = file;
    f->bytes += file.bytes;
}

static void add_place(struct import_files *f, struct transfer_place *place) {
    f->places = realloc(f->places, (f->place_count + 1) * sizeof *f->places);
    TC_ASSERT(f->places != NULL);
    f->places[f->place_count++] = place;
    free(f->last_folder);
    f->last_folder = NULL;
}

static bool fail(const char *what, const char *why) {
    fprintf(stderr, "tercet import: %s: %s\n", what, why);
    return false;
}

/* Take what lies in the place under the prefix. shown: how people call the place. */
static bool take(struct import_files *f, struct transfer_place *place, const char *prefix,
                 const char *shown, const char *argument) {
    struct transfer_found found;
    add_place(f, place);
    bucket_retry_enable(place);
    if (transfer_find(place, prefix, &found) != TC_OK) {
        fail(argument, found.why);
        transfer_found_deinit(&found);
        return false;
    }
    for (size_t i = 0; i < found.count; i++) {
        const char *name = transfer_found_name(&found, i);
        struct tc_buf label = {0};
        tc_buf_printf(&label, "%s%s", shown, name);
        tc_buf_append_u8(&label, 0);
        add_file(f, (struct import_file){.place = place,
                                         .name = copy(name),
                                         .label = copy((const char *)label.data),
                                         .bytes = found.files[i].bytes,
                                         .items = found.files[i].items});
        memcpy(f->files[f->count - 1].md5, found.files[i].md5, sizeof found.files[i].md5);
        tc_buf_deinit(&label);
    }
    if (found.unfinished)
        fprintf(stderr, "tercet import: %s: the export has not finished, so items may be missing\n",
                argument);
    transfer_found_deinit(&found);
    return true;
}

/* An export is found from above its AWSDynamoDB/: what changed since another lies beside its
 * folder. How much of the path stands there; 0: it names no such part. */
static size_t above_export(const char *path, size_t len) {
    const size_t n = strlen(TRANSFER_FOLDER);
    for (size_t at = len; at-- > 0;)
        if ((at == 0 || path[at - 1] == '/') && len - at > n &&
            memcmp(path + at, TRANSFER_FOLDER, n) == 0)
            return at;
    return 0;
}

/* The bucket's folder is the place; what stands behind its slash begins the names. */
static bool add_bucket(struct import_files *f, const char *argument,
                       const struct archive_url_env *env) {
    char url[2048], shown[1024], prefix[TRANSFER_NAME_BYTES_MAX + 1];
    const size_t path = strcspn(argument, "?");
    size_t slash = above_export(argument, path);
    if (slash == 0)
        slash = path;
    while (slash > 5 && argument[slash - 1] != '/')
        slash--;
    if (slash == 5) /* s3://BUCKET */
        slash = path;
    if (strlen(argument) >= sizeof url || path - slash >= sizeof prefix ||
        slash >= sizeof shown - 1)
        return fail(argument, "it is too long");
    (void)snprintf(prefix, sizeof prefix, "%.*s", (int)(path - slash), argument + slash);
    (void)snprintf(url, sizeof url, "%.*s%s", (int)slash, argument, argument + path);
    (void)snprintf(shown, sizeof shown, "%.*s%s", (int)slash, argument,
                   argument[slash - 1] == '/' ? "" : "/");
    struct transfer_place *place;
    tc_err err = transfer_place_open(url, false, env, &place);
    return err == TC_OK
               ? take(f, place, prefix, shown, argument)
               : fail(argument, err == TC_EINVAL ? "no such URL, or no credentials for the bucket"
                                                 : tc_err_text(err));
}

/* path: of a directory, with a final slash. */
static bool add_folder(struct import_files *f, const char *path, const char *argument) {
    char root[PATH_MAX + 1], shown[PATH_MAX + 1];
    size_t len = strlen(path), above = above_export(path, len);
    const size_t same = above_export(argument, strlen(argument));
    if (above == 0)
        above = len;
    (void)snprintf(root, sizeof root, "%.*s", (int)above, path);
    (void)snprintf(shown, sizeof shown, "%s", root);
    if (above == len)
        (void)snprintf(shown, sizeof shown, "%s%s", argument,
                       argument[strlen(argument) - 1] == '/' ? "" : "/");
    else if (same > 0 || strncmp(argument, TRANSFER_FOLDER, strlen(TRANSFER_FOLDER)) == 0)
        (void)snprintf(shown, sizeof shown, "%.*s", (int)same, argument);
    struct transfer_place *place;
    tc_err err = transfer_place_dir(root, false, &place);
    return err == TC_OK ? take(f, place, path + above, shown, argument)
                        : fail(argument, strerrordesc_np(errno));
}

/* Whoever names a link means what it points to. */
static bool add_path(struct import_files *f, const char *argument) {
    char path[PATH_MAX + 1];
    struct stat st;
    if (!realpath(argument, path) || stat(path, &st) != 0)
        return fail(argument, strerrordesc_np(errno));
    char *name = strrchr(path, '/') + 1;
    if (S_ISDIR(st.st_mode)) {
        memcpy(path + strlen(path), "/", 2);
        return add_folder(f, path, argument);
    }
    if (!S_ISREG(st.st_mode))
        return fail(argument, "neither a file nor a directory; - reads standard input");
    if (strcmp(name, TRANSFER_SUMMARY) == 0) {
        *name = 0;
        return add_folder(f, path, argument);
    }
    char last[NAME_MAX + 1];
    (void)snprintf(last, sizeof last, "%s", name);
    *name = 0;
    if (!f->last_folder || strcmp(f->last_folder, path) != 0) {
        struct transfer_place *place;
        if (transfer_place_dir(path, false, &place) != TC_OK)
            return fail(argument, strerrordesc_np(errno));
        add_place(f, place);
        f->last_folder = copy(path);
    }
    add_file(f, (struct import_file){.place = f->places[f->place_count - 1],
                                     .name = copy(last),
                                     .label = copy(argument),
                                     .bytes = (uint64_t)st.st_size,
                                     .items = TRANSFER_ITEMS_UNKNOWN});
    return true;
}

bool import_files_add(struct import_files *f, const char *argument,
                      const struct archive_url_env *env) {
    if (strcmp(argument, "-") != 0)
        return strncmp(argument, "s3://", 5) == 0 ? add_bucket(f, argument, env)
                                                  : add_path(f, argument);
    if (f->has_input)
        return fail(argument, "standard input can be read once");
    f->has_input = true;
    add_file(f, (struct import_file){.name = copy("-"),
                                     .label = copy("standard input"),
                                     .items = TRANSFER_ITEMS_UNKNOWN});
    return true;
}

void import_files_deinit(struct import_files *f) {
    for (size_t i = 0; i < f->count; i++) {
        free(f->files[i].name);
        free(f->files[i].label);
    }
    for (size_t i = 0; i < f->place_count; i++)
        transfer_place_free(f->places[i]);
    free(f->files);
    free(f->places);
    free(f->last_folder);
    *f = (struct import_files){0};
}
