/* `tercet install`: put the files that `tercet init` wrote for this machine into /etc/tercet.
 *
 * The files of the last call are kept in .installed. A file that differs from its copy there was
 * edited on the machine, and such edits are kept. */
#include "cli/commands.h"
#include "cli/common/config_text.h"
#include "cli/common/files.h"
#include "cluster/admin/directory.h"
#include "daemon/key_providers/rootkey.h"
#include "install_changes.h"

#include <dirent.h>
#include <errno.h>
#include <pwd.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

static struct {
    const char *to, *user;
    bool force;
} options;

struct install {
    const char *to;
    char incoming[FILES_PATH_BYTES / 2];
    char installed[FILES_PATH_BYTES / 2];
    uid_t user;
    gid_t group;
    bool force;
    bool has_same_authority; /* the incoming ca.crt includes the machine's */
    struct tc_buf base, next, current, merged, conflicts; /* of one file */
};

static bool is_equal(const struct tc_buf *a, const struct tc_buf *b) {
    return tc_slice_eq(tc_buf_slice(a), tc_buf_slice(b));
}

/* Routers accept access keys only from a file that only its owner can read. */
static tc_err write_file(const struct install *in, const char *name, const struct tc_buf *content) {
    struct files_owner owner = {geteuid(), in->group, 0640};
    if (strcmp(name, "credentials") == 0)
        owner = (struct files_owner){in->user, in->group, 0600};
    return files_replace(in->to, name, tc_buf_slice(content), &owner);
}

static tc_err merge_config(struct install *in, const char *name, bool has_base) {
    tc_buf_clear(&in->merged);
    tc_buf_clear(&in->conflicts);
    TC_TRY(files_check_text(in->to, name, &in->current));
    TC_TRY(files_check_text("the archive", name, &in->next));
    config_text_merge(has_base ? files_text(&in->base) : NULL, files_text(&in->next),
                      files_text(&in->current), &in->merged, &in->conflicts);
    files_report_conflicts(in->to, name, &in->conflicts);
    return write_file(in, name, &in->merged);
}

/* The list of daemons has no edits worth keeping. A renewal must take effect, but not on a machine
 * that the operator has given certificates of another authority. */
static bool is_replaced_despite_edits(const struct install *in, const char *name) {
    const char *ending = strrchr(name, '.');
    bool is_tls = ending && (strcmp(ending, ".crt") == 0 || strcmp(ending, ".key") == 0);
    return strcmp(name, "daemons") == 0 || (is_tls && in->has_same_authority);
}

static bool has_same_authority(struct install *in) {
    return files_read(in->to, "ca.crt", &in->current) == TC_OK &&
           files_read(in->incoming, "ca.crt", &in->next) == TC_OK &&
           strstr(files_text(&in->next), files_text(&in->current)) != NULL;
}

static tc_err write_as_new_file(struct install *in, const char *name) {
    char beside[300];
    snprintf(beside, sizeof beside, "%s.new", name);
    fprintf(stderr,
            "tercet: warning: %s/%s was edited on this machine, so it is kept; merge %s into it by "
            "hand\n",
            in->to, name, beside);
    TC_TRY(write_file(in, beside, &in->next));
    return write_file(in, name, &in->current);
}

/* The machine may have the last copy of a root key, so keep the key under its fingerprint. */
static tc_err preserve_root_key(const struct install *in, const char *name) {
    struct tc_buf url = {0}, why = {0}, copy = {0};
    struct crypto_root *root = NULL;
    tc_err err = TC_OK;
    tc_buf_printf(&url, "file:%s/%s", in->to, name);
    if (rootkey_open(files_text(&url), &root, &why) == TC_OK) {
        tc_buf_printf(&copy, "%s.%s", name, root->keys[0]->name + strlen("file:"));
        fprintf(stderr,
                "tercet: warning: the root key %s/%s differs from the incoming one; a copy of it "
                "is kept as %s\n",
                in->to, name, files_text(&copy));
        err = write_file(in, files_text(&copy), &in->current);
    }
    crypto_root_free(root);
    tc_buf_deinit(&url);
    tc_buf_deinit(&why);
    tc_buf_deinit(&copy);
    return err;
}

/* An unchanged file is written as well, which repairs its owner and mode. */
static tc_err install_file(struct install *in, const char *name) {
    TC_TRY(files_read(in->incoming, name, &in->next));
    tc_err err = files_read(in->to, name, &in->current);
    if (err == TC_ENOTFOUND)
        return write_file(in, name, &in->next);
    TC_TRY(err);
    err = files_read(in->installed, name, &in->base);
    if (err != TC_OK && err != TC_ENOTFOUND)
        return err;
    bool has_base = err == TC_OK;
    if (!is_equal(&in->current, &in->next))
        TC_TRY(preserve_root_key(in, name));
    if (is_equal(&in->current, &in->next) || (has_base && is_equal(&in->current, &in->base)))
        return write_file(in, name, &in->next);
    if (has_base && is_equal(&in->next, &in->base))
        return write_file(in, name, &in->current);
    if (strcmp(name, "tercet.conf") == 0)
        return merge_config(in, name, has_base);
    return is_replaced_despite_edits(in, name) ? write_file(in, name, &in->next)
                                               : write_as_new_file(in, name);
}

static int is_visible(const struct dirent *entry) {
    return entry->d_name[0] != '.';
}

static tc_err install_files(struct install *in) {
    struct dirent **entries = NULL;
    int count = scandir(in->incoming, &entries, is_visible, alphasort);
    tc_err err = count < 0 ? TC_EIO : TC_OK;
    in->has_same_authority = has_same_authority(in);
    for (int i = 0; i < count; i++) {
        if (err == TC_OK)
            err = install_file(in, entries[i]->d_name);
        free(entries[i]);
    }
    free((void *)entries);
    return err;
}

static tc_err install_and_report(struct install *in) {
    struct tc_buf before = {0};
    bool is_update = files_read(in->to, "tercet.conf", &before) == TC_OK;
    tc_err err = install_files(in);
    if (err == TC_OK && is_update && files_read(in->to, "tercet.conf", &in->current) == TC_OK)
        install_print_changes(files_text(&before), files_text(&in->current));
    tc_buf_deinit(&before);
    return err;
}

static bool report_errno(const char *what, const char *path) {
    fprintf(stderr, "tercet install: cannot %s %s: %s\n", what, path, strerrordesc_np(errno));
    return false;
}

static bool unpack_input(const struct install *in) {
    const char *const argv[] = {"tar",        "-x", "--no-same-owner", "--no-overwrite-dir", "-C",
                                in->incoming, NULL};
    pid_t pid = 0;
    int status = 0;
    directory_remove_tree(in->incoming);
    if (mkdir(in->incoming, 0700) != 0)
        return report_errno("create", in->incoming);
    errno = posix_spawnp(&pid, "tar", NULL, NULL, (char *const *)(uintptr_t)argv, environ);
    if (errno != 0)
        return report_errno("run", "tar");
    if (waitpid(pid, &status, 0) == pid && status == 0 && files_exists(in->incoming, "tercet.conf"))
        return true;
    fprintf(stderr, "tercet install: the input is not a tar archive of a machine's directory, so "
                    "nothing was changed\n");
    return false;
}

static bool install_archive(struct install *in) {
    snprintf(in->incoming, sizeof in->incoming, "%s/.incoming", in->to);
    snprintf(in->installed, sizeof in->installed, "%s/.installed", in->to);
    if (!directory_create_all(in->to) || chown(in->to, geteuid(), in->group) != 0 ||
        chmod(in->to, 0750) != 0)
        return report_errno("prepare", in->to);
    if (!unpack_input(in) ||
        (!in->force && !install_is_for_this_machine(in->installed, in->incoming)) ||
        install_and_report(in) != TC_OK)
        return false;
    directory_remove_tree(in->installed);
    return rename(in->incoming, in->installed) == 0 || report_errno("rename", in->incoming);
}

static int run_install(const struct command_call *call) {
    struct install in = {.to = options.to, .force = options.force};
    const char *user = options.user;
    if (isatty(STDIN_FILENO))
        return command_usage_error(call,
                                   "standard input must be a tar archive of a machine's directory");
    if (strlen(in.to) >= DIRECTORY_PATH_BYTES_MAX)
        return command_usage_error(call, "the path of --to is too long");
    const struct passwd *account = getpwnam(user);
    if (account == NULL) {
        fprintf(stderr, "tercet install: there is no user '%s'; install the package first\n", user);
        return 1;
    }
    in.user = account->pw_uid;
    in.group = account->pw_gid;
    bool done = install_archive(&in);
    directory_remove_tree(in.incoming);
    struct tc_buf *buffers[] = {&in.base, &in.next, &in.current, &in.merged, &in.conflicts};
    for (size_t k = 0; k < sizeof buffers / sizeof buffers[0]; k++)
        tc_buf_deinit(buffers[k]);
    return done ? 0 : 1;
}

static const struct command_option install_option_table[] = {
    {"--force", .flag = &options.force,
     .help = "Install the files even if they belong to another cluster or another machine."},
    {"--to", .value = "DIRECTORY", .text = &options.to, .fallback = "/etc/tercet",
     .help = "Directory to install into."},
    {"--user", .value = "NAME", .text = &options.user, .fallback = "tercet",
     .help = "User that the daemons run as."},
    {0},
};

const struct command install_command = {
    .name = "install",
    .summary = "Install the files from `tercet init` into /etc/tercet on this machine.",
    .usage = "install [options] < ARCHIVE.tar",
    .description = "Install the files that `tercet init` wrote for this machine, so that the "
                   "daemons can read them and other users cannot. Settings that were edited on "
                   "this machine are kept. No daemon is started or restarted.\n"
                   "\n"
                   "Example: tar -c -C DIRECTORY/HOST . | ssh root@HOST tercet install",
    .exit_status = "  0\tSuccess.\n"
                   "  1\tThe files were not installed.",
    .options = install_option_table,
    .run = run_install,
};
