#include "restore/recovery/restore_state.h"

#include "base/alloc.h"
#include "base/map_free.h"
#include "cluster/admin/directory.h"
#include "engine/store/store_import.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static bool sync_dir(const char *path) {
    int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    bool done = fd >= 0 && fsync(fd) == 0;
    if (fd >= 0)
        (void)close(fd);
    return done;
}

/* ---- the progress file, with one line per completed step */

static void note_group(struct restore_state *s, uint64_t group_id, const struct restore_done *d) {
    struct restore_done *copy = tc_malloc(sizeof *copy);
    *copy = *d;
    free(tc_map_put(&s->groups, tc_map_u64_key(&group_id), copy));
    s->sum.items += d->items;
    s->sum.bytes += d->bytes;
    s->sum.newest_ms = d->newest_ms > s->sum.newest_ms ? d->newest_ms : s->sum.newest_ms;
}

static void parse_settings(struct restore_state *s, const char *line) {
    struct restore_state parsed = *s;
    char end = 0;
    if (sscanf(line, "settings %" SCNu64 " %" SCNu64 " %" SCNu64 " %" SCNu64 " %" SCNu64 "%c",
               &parsed.verdict, &parsed.undo_id, &parsed.part, &parsed.part_count,
               &parsed.session_id, &end) == 6 &&
        end == '\n')
        *s = parsed;
}

static void parse_progress_line(struct restore_state *s, const char *line) {
    struct restore_done d;
    uint64_t group_id = 0;
    char end = 0;
    parse_settings(s, line);
    if (sscanf(line, "group %" SCNu64 " %" SCNu64 " %" SCNu64 " %" SCNu64 "%c", &group_id, &d.items,
               &d.bytes, &d.newest_ms, &end) == 5 &&
        end == '\n')
        note_group(s, group_id, &d);
    else if (sscanf(line, "moment %" SCNu64 "%c", &s->at_ms, &end) != 2 || end != '\n')
        s->is_rewinding = s->is_rewinding || strcmp(line, "ends\n") == 0;
    if (strncmp(line, "archive ", 8) == 0)
        (void)snprintf(s->archive, sizeof s->archive, "%.*s", (int)strcspn(line + 8, "\n"),
                       line + 8);
}

static bool open_progress_file(struct restore_state *s, const char *mode) {
    char path[TC_FS_PATH_MAX + 16];
    (void)snprintf(path, sizeof path, "%s/progress", s->dir);
    s->file = fopen(path, mode);
    return s->file != NULL;
}

static bool sync_progress(const struct restore_state *s) {
    return fflush(s->file) == 0 && fdatasync(fileno(s->file)) == 0;
}

/* An incomplete last line is ignored and cut off, so that the next line does not continue it. */
bool restore_state_open(const char *directory, struct restore_state *ret) {
    char line[RESTORE_ARCHIVE_BYTES + 16];
    *ret = (struct restore_state){.part = 1, .part_count = 1};
    int len = snprintf(ret->dir, sizeof ret->dir, "%s/" STORE_IMPORT_DIRECTORY, directory);
    if (len >= (int)sizeof ret->dir)
        return false;
    if (!open_progress_file(ret, "re"))
        return errno == ENOENT;
    off_t valid_bytes = 0;
    while (fgets(line, sizeof line, ret->file)) {
        if (strchr(line, '\n') == NULL)
            continue;
        parse_progress_line(ret, line);
        valid_bytes = ftello(ret->file);
    }
    const bool complete = ferror(ret->file) == 0;
    (void)fclose(ret->file);
    ret->file = NULL;
    if (!complete || ret->at_ms == 0)
        return complete;
    return open_progress_file(ret, "ae") && ftruncate(fileno(ret->file), valid_bytes) == 0;
}

/* ---- beginning and ending */

static void reset_state(struct restore_state *s) {
    tc_map_free_all(&s->groups);
    s->sum = (struct restore_done){0};
    if (s->file)
        (void)fclose(s->file);
    s->file = NULL;
}

/* Delete what an earlier run wrote. The state is deleted last, because it marks the rest as safe
 * to delete. */
static void clear_directory(const struct restore_state *s, const char *directory) {
    char path[TC_FS_PATH_MAX + 300];
    DIR *d = opendir(directory);
    for (struct dirent *e = d ? readdir(d) : NULL; e; e = readdir(d)) {
        (void)snprintf(path, sizeof path, "%s/%s", directory, e->d_name);
        if (strcmp(e->d_name, ".") != 0 && strcmp(e->d_name, "..") != 0 &&
            !directory_is_lost_and_found(e->d_name) && strcmp(path, s->dir) != 0)
            directory_remove_tree(path);
    }
    if (d)
        (void)closedir(d);
    directory_remove_tree(s->dir);
}

bool restore_state_begin(struct restore_state *s, const char *directory, const char *archive,
                         uint64_t at_ms) {
    reset_state(s);
    if (access(s->dir, F_OK) == 0)
        clear_directory(s, directory);
    if (!directory_create_all(s->dir) || !open_progress_file(s, "we"))
        return false;
    s->at_ms = at_ms;
    s->is_rewinding = false;
    (void)snprintf(s->archive, sizeof s->archive, "%s", archive);
    fprintf(s->file, "archive %s\nmoment %" PRIu64 "\n", archive, at_ms);
    return sync_progress(s) && sync_dir(s->dir) && sync_dir(directory);
}

bool restore_state_add(struct restore_state *s, uint64_t group_id, const struct restore_done *d) {
    note_group(s, group_id, d);
    fprintf(s->file, "group %" PRIu64 " %" PRIu64 " %" PRIu64 " %" PRIu64 "\n", group_id, d->items,
            d->bytes, d->newest_ms);
    return fflush(s->file) == 0;
}

bool restore_state_save(const struct restore_state *s) {
    fprintf(s->file, "settings %" PRIu64 " %" PRIu64 " %" PRIu64 " %" PRIu64 " %" PRIu64 "\n",
            s->verdict, s->undo_id, s->part, s->part_count, s->session_id);
    return sync_progress(s);
}

bool restore_state_end(struct restore_state *s) {
    if (!s->is_rewinding)
        fprintf(s->file, "ends\n");
    s->is_rewinding = true;
    return sync_progress(s);
}

bool restore_state_finish(struct restore_state *s, const char *directory) {
    char done[TC_FS_PATH_MAX + 16];
    (void)snprintf(done, sizeof done, "%s.done", s->dir);
    directory_remove_tree(done);
    if (rename(s->dir, done) != 0 || !sync_dir(directory))
        return false;
    directory_remove_tree(done);
    return true;
}

void restore_state_close(struct restore_state *s) {
    reset_state(s);
}

/* ---- timelines */

static void timeline_path(const struct restore_state *s, uint64_t group_id, const char *end,
                          char path[TC_FS_PATH_MAX + 64]) {
    (void)snprintf(path, TC_FS_PATH_MAX + 64, "%s/line-%" PRIu64 "%s", s->dir, group_id, end);
}

bool restore_state_save_timeline(const struct restore_state *s, uint64_t group_id,
                                 struct tc_slice object) {
    char path[TC_FS_PATH_MAX + 64], fresh[TC_FS_PATH_MAX + 64];
    timeline_path(s, group_id, "", path);
    timeline_path(s, group_id, ".new", fresh);
    FILE *f = fopen(fresh, "we");
    if (f == NULL)
        return false;
    bool written = fwrite(object.data, 1, object.len, f) == object.len && fflush(f) == 0 &&
                   fdatasync(fileno(f)) == 0;
    return fclose(f) == 0 && written && rename(fresh, path) == 0 && sync_dir(s->dir);
}

tc_err restore_state_load_timeline(const struct restore_state *s, uint64_t group_id,
                                   struct tc_buf *ret_object) {
    char path[TC_FS_PATH_MAX + 64], part[4096];
    timeline_path(s, group_id, "", path);
    FILE *f = fopen(path, "re");
    if (f == NULL)
        return errno == ENOENT ? TC_ENOTFOUND : TC_EIO;
    for (size_t got; (got = fread(part, 1, sizeof part, f)) > 0;)
        tc_buf_append(ret_object, part, got);
    bool complete = ferror(f) == 0;
    return fclose(f) == 0 && complete ? TC_OK : TC_EIO;
}
