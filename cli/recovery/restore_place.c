#include "restore_place.h"

#include "admin/cluster.h"
#include "daemon/daemon.h"
#include "engine/store/snapshot/import.h"
#include "env/posix/posix.h"
#include "cli/common/files.h"
#include "cli/local/local_lock.h"
#include "cli/local/local.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

/* What a storage node's configuration says of it. */
#define PLACE_OPTIONS(X)                                                                           \
    X(STRING, archive, "", 0, 1024, "URL", "the cluster's archive")                                \
    X(ADDRS, rpc_advertise, "", 0, 1, "host:port", "where other storage nodes reach this one")
DAEMON_OPTIONS(place_options, "Restore", PLACE_OPTIONS)

/* ---- what is in a folder */

struct content {
    size_t count;
    bool unfinished; /* an earlier restore */
};

/* A new disk has "lost+found". */
static void visit(void *user, const char *name) {
    struct content *c = user;
    c->count += strcmp(name, "lost+found") != 0;
    c->unfinished |= strcmp(name, STORE_IMPORT_FOLDER) == 0;
}

static bool is_free(const char *folder, const char *node) {
    struct posix_fs fs;
    struct content c = {0};
    posix_fs_init(&fs);
    tc_err err = tc_fs_list(&fs.fs, folder, visit, &c);
    if (err == TC_ENOTFOUND || (err == TC_OK && (c.count == 0 || c.unfinished)))
        return true;
    if (err != TC_OK)
        fprintf(stderr, "tercet restore: %s cannot be read: %s\n", folder, tc_err_text(err));
    else
        fprintf(stderr,
                "tercet restore: %s holds data of %s, so nothing was done.\n"
                "If a disk is left, start its node: `tercet recover` goes on with what it has, and "
                "that may be more than the archive has.\n"
                "To give its data up for good, move it away first:  mv '%s' '%s.lost'\n",
                folder, node, folder, folder);
    return false;
}

/* ---- a local cluster */

static bool is_within(const char *archive, const char *data) {
    size_t len = strlen(data);
    return strncmp(archive, "dir:", 4) == 0 && strncmp(archive + 4, data, len) == 0 &&
           archive[4 + len] == '/';
}

/* Daemons run elsewhere than this command. */
static const char *absolute(const char *archive, char to[LAYOUT_PATH_BYTES_MAX + 4]) {
    char path[LAYOUT_PATH_BYTES_MAX];
    if (archive == NULL || strncmp(archive, "dir:", 4) != 0 || !local_resolve(archive + 4, path))
        return archive;
    snprintf(to, LAYOUT_PATH_BYTES_MAX + 4, "dir:%s", path);
    return to;
}

static bool find_local(const struct restore_place_options *o, struct restore_place *ret) {
    struct layout l = {0};
    char archive[LAYOUT_PATH_BYTES_MAX + 4], folder[LAYOUT_PATH_BYTES_MAX + 64];
    const struct layout_daemon *to = NULL;
    if (!local_hold_or_make(&l, o->data, o->port, absolute(o->archive, archive)))
        return false;
    if (hold_running(&l) > 0) {
        fprintf(
            stderr,
            "tercet restore: this cluster runs (%zu daemons), so nothing was done. Single tables "
            "are restored while it serves: RestoreTableToPointInTime.\n"
            "If all its disks are lost, stop it first:  tercet local down%s\n",
            hold_running(&l), hold_data_option(&l));
        return false;
    }
    for (size_t i = 0; i < l.count; i++) {
        if (strcmp(l.daemons[i].kind, "storage") != 0)
            continue;
        to = to ? to : &l.daemons[i];
        snprintf(folder, sizeof folder, "%s/%s", l.data, l.daemons[i].node);
        if (!is_free(folder, l.daemons[i].node))
            return false;
    }
    if (to == NULL)
        return false;
    snprintf(ret->folder, sizeof ret->folder, "%s/%s", l.data, to->node);
    snprintf(ret->node, sizeof ret->node, "%s", to->node);
    snprintf(ret->zone, sizeof ret->zone, "%c", to->zone);
    snprintf(ret->address, sizeof ret->address, "127.0.0.1:%u", to->rpc_port);
    snprintf(ret->archive, sizeof ret->archive, "%s", l.archive);
    ret->is_alone = is_within(l.archive, l.data);
    snprintf(ret->next, sizeof ret->next, "    tercet local up%s", hold_data_option(&l));
    return true;
}

/* ---- a machine of several */

static bool is_silent(const char *config) {
    struct cluster c;
    char flag[] = "--config", path[4097];
    char *argv[] = {flag, path, NULL};
    int argc = 2;
    snprintf(path, sizeof path, "%s", config);
    if (!cluster_open(&c, &argc, argv))
        return false;
    size_t answered = cluster_ask(&c);
    for (size_t i = 0; i < c.storage_count; i++)
        if (c.reports[i])
            fprintf(stderr, "tercet restore: %s at %s answers\n", c.reports[i]->node, c.storage[i]);
    if (answered > 0)
        fprintf(
            stderr,
            "The cluster lives, so nothing was done: `tercet recover` goes on with the disks that "
            "are left.\nIf all data is lost, stop the storage nodes on every machine first:  "
            "systemctl stop tercet@storage\n");
    cluster_close(&c);
    return answered == 0;
}

/* Files that root makes could not be read by the daemon. */
static bool become_owner(const char *folder) {
    char parent[LAYOUT_PATH_BYTES_MAX + 64];
    struct stat is;
    snprintf(parent, sizeof parent, "%s", folder);
    if (geteuid() != 0)
        return true;
    if (stat(parent, &is) != 0) {
        char *slash = strrchr(parent, '/');
        if (slash == NULL || slash == parent)
            return true;
        *slash = 0;
        if (stat(parent, &is) != 0)
            return true; /* it is made, and told if that fails */
    }
    if (is.st_uid == 0 || (setegid(is.st_gid) == 0 && seteuid(is.st_uid) == 0))
        return true;
    fprintf(stderr, "tercet restore: cannot go on as the owner of %s\n", parent);
    return false;
}

static bool same_archive(const char *given, const char *configured, const char *config) {
    if (given == NULL || strcmp(given, configured) == 0)
        return true;
    fprintf(stderr,
            "tercet restore: this cluster would go on in another archive, %s, which lacks what "
            "was before. Write `archive = %s` in %s on every machine first\n",
            configured[0] ? configured : "none", given, config);
    return false;
}

static bool read_config(const char *config, struct restore_place *ret) {
    struct daemon_options parser = {.daemon = "storage"};
    struct daemon_common_options common;
    struct place_options own;
    char program[] = "tercet-storage", flag[] = "--config", path[4097];
    char *argv[] = {program, flag, path, NULL};
    snprintf(path, sizeof path, "%s", config);
    daemon_options_add(&parser, daemon_common_options_table(), &common);
    daemon_options_add(&parser, place_options_table(), &own);
    bool read = daemon_options_parse(&parser, 3, argv, NULL, NULL) == TC_OK;
    if (!read)
        fprintf(stderr, "tercet restore: %.*s\n", TC_SLICE_ARGS(tc_buf_slice(&parser.problem)));
    else if (common.data[0] == 0 || common.node[0] == 0)
        fprintf(stderr, "tercet restore: %s does not say data and node of a storage node\n",
                config);
    read = read && common.data[0] && common.node[0];
    if (read) {
        snprintf(ret->folder, sizeof ret->folder, "%s", common.data);
        snprintf(ret->node, sizeof ret->node, "%s", common.node);
        snprintf(ret->zone, sizeof ret->zone, "%s", common.zone);
        snprintf(ret->archive, sizeof ret->archive, "%s", own.archive);
        snprintf(ret->address, sizeof ret->address, "%s",
                 own.rpc_advertise.count ? own.rpc_advertise.items[0] : common.rpc_listen.items[0]);
    }
    daemon_options_deinit(&parser);
    return read;
}

static bool find_machine(const char *config, const char *archive, struct restore_place *ret) {
    if (!read_config(config, ret) || !same_archive(archive, ret->archive, config) ||
        !is_silent(config) || !is_free(ret->folder, ret->node) || !become_owner(ret->folder))
        return false;
    snprintf(ret->next, sizeof ret->next,
             "    systemctl start tercet@storage tercet@autoadmin tercet@memds tercet@router\n\n"
             "and once it serves, do the same on the other machines, whose disks must be empty.\n"
             "If any memds or router still runs, first stop all of them: their caches are newer "
             "than the restore point.");
    return true;
}

bool restore_place_find(const struct restore_place_options *o, struct restore_place *ret) {
    char usual[LAYOUT_PATH_BYTES_MAX];
    *ret = (struct restore_place){0};
    layout_default_directory(usual);
    if (o->config)
        return find_machine(o->config, o->archive, ret);
    if (o->data == NULL && !files_exists(usual, "cluster.conf") &&
        access(CLUSTER_MACHINE_CONFIG, R_OK) == 0)
        return find_machine(CLUSTER_MACHINE_CONFIG, o->archive, ret);
    return find_local(o, ret);
}
