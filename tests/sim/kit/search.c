#include "sim/kit/search.h"

#include "base/assert.h"
#include "base/buf.h"

#include <stdio.h>
#include <string.h>

static void add_name(void *user, const char *name) {
    tc_buf_append(user, name, strlen(name) + 1);
}

static bool file_contains(struct tc_fs *fs, const char *path, const char *text) {
    struct tc_file *f = NULL;
    struct tc_buf bytes = {0};
    uint64_t size = 0;
    bool ok = tc_fs_open(fs, path, TC_FS_READ_ONLY, &f) == TC_OK &&
              tc_file_size(f, &size) == TC_OK &&
              (size == 0 || tc_file_read_at(f, 0, tc_buf_extend(&bytes, size), size) == TC_OK);
    TC_ASSERT(ok);
    bool found = size > 0 && memmem(bytes.data, bytes.len, text, strlen(text)) != NULL;
    tc_buf_deinit(&bytes);
    tc_file_close(f);
    return found;
}

bool sim_search(struct tc_fs *fs, const char *path, const char *text,
                char ret_path[TC_FS_PATH_MAX]) {
    struct tc_buf names = {0};
    if (tc_fs_list(fs, path, add_name, &names) != TC_OK) {
        snprintf(ret_path, TC_FS_PATH_MAX, "%s", path);
        return file_contains(fs, path, text);
    }
    bool found = false;
    for (size_t at = 0; !found && at < names.len; at += strlen((const char *)names.data + at) + 1) {
        char below[TC_FS_PATH_MAX];
        snprintf(below, sizeof below, "%s/%s", path, (const char *)names.data + at);
        found = sim_search(fs, below, text, ret_path);
    }
    tc_buf_deinit(&names);
    return found;
}
