#include "daemon/config/check.h"

#include "daemon/config/options_private.h"
#include "daemon/discovery.h"
#include "daemon/listen.h"

#include <errno.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

static void begin_line(struct tc_buf *out, const struct daemon_option *row) {
    if (out->len)
        tc_buf_append_u8(out, '\n');
    daemon__option_flag(row, out);
    tc_buf_append_str(out, ": ");
}

static bool ends_with(const char *text, const char *end) {
    size_t len = strlen(text), end_len = strlen(end);
    return len >= end_len && strcmp(text + len - end_len, end) == 0;
}

/* The last path component may be missing, because the daemon creates it. Its parent must exist;
 * otherwise an unmounted disk would be mistaken for an empty one. */
static bool directory_ok(const char *path, struct tc_buf *why) {
    struct stat st;
    char parent[4096];
    if (stat(path, &st) == 0) {
        if (S_ISDIR(st.st_mode) && access(path, W_OK | X_OK) == 0)
            return true;
        tc_buf_printf(why, "'%s' is %s", path,
                      S_ISDIR(st.st_mode) ? "not writable by this user" : "not a directory");
        return false;
    }
    snprintf(parent, sizeof parent, "%s", path);
    for (size_t len = strlen(parent); len > 1 && parent[len - 1] == '/';)
        parent[--len] = '\0';
    char *slash = strrchr(parent, '/');
    if (slash == parent)
        slash++;
    if (slash)
        *slash = '\0';
    const char *above = slash ? parent : ".";
    if (stat(above, &st) == 0 && S_ISDIR(st.st_mode) && access(above, W_OK | X_OK) == 0)
        return true;
    tc_buf_printf(why, "'%s' does not exist and cannot be created in '%s'", path, above);
    return false;
}

static bool file_ok(const char *path, struct tc_buf *why) {
    if (access(path, R_OK) == 0)
        return true;
    int cause = errno;
    tc_buf_printf(why, "'%s' cannot be read: %s", path, strerrordesc_np(cause));
    return false;
}

static bool string_ok(const struct daemon_option *row, const char *value, bool keeps_files,
                      struct tc_buf *why) {
    if (value[0] == '\0' || (strcmp(row->name, "data") == 0 && !keeps_files))
        return true;
    if (strcmp(row->unit, "directory") == 0)
        return directory_ok(value, why);
    return !ends_with(row->unit, "file") || file_ok(value, why);
}

/* A listen address that does not resolve is an error. Other findings are only warnings, because a
 * configuration may be checked on a machine that lacks the address or cannot reach the other nodes.
 */
static bool addrs_ok(const struct daemon_option *row, const struct daemon_addrs *a,
                     struct tc_buf *why, bool *ret_certain) {
    struct sockaddr_storage addr;
    socklen_t len;
    bool served = ends_with(row->name, "_listen");
    for (size_t i = 0; i < a->count; i++) {
        *ret_certain = served;
        const char *name = daemon_discovery_name(a->items[i]);
        if (daemon_listen_resolve(name ? name : a->items[i], &addr, &len, why) != TC_OK)
            return false;
        *ret_certain = false;
        if (served && daemon_listen_check(a->items[i], why) != TC_OK)
            return false;
    }
    return true;
}

tc_err daemon_check_machine(const struct daemon_options *o, bool keeps_files,
                            struct tc_buf *ret_problem, struct tc_buf *ret_warning) {
    tc_err err = TC_OK;
    for (size_t g = 0; g < o->group_count; g++)
        for (size_t i = 0; i < o->groups[g].table.count; i++) {
            const struct daemon_option *row = &o->groups[g].table.rows[i];
            const char *field = (const char *)o->groups[g].values + row->offset;
            struct tc_buf why = {0};
            bool certain = true, ok = true;
            if (row->type == DAEMON_OPTION_STRING)
                ok = string_ok(row, *(const char *const *)(const void *)field, keeps_files, &why);
            else if (row->type == DAEMON_OPTION_ADDRS)
                ok = addrs_ok(row, (const void *)field, &why, &certain);
            if (!ok) {
                struct tc_buf *to = certain ? ret_problem : ret_warning;
                begin_line(to, row);
                tc_buf_append_slice(to, tc_buf_slice(&why));
                err = certain ? TC_EINVAL : err;
            }
            tc_buf_deinit(&why);
        }
    return err;
}
