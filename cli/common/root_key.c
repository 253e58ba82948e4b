#include "root_key.h"

#include "cli/local/layout.h"
#include "connect.h"
#include "daemon/key_providers/rootkey.h"
#include "files.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <stdlib.h>
#include <unistd.h>

static bool is_set(const char *text) {
    return text != NULL && text[0] != '\0';
}

static bool open_urls(const char *urls, struct crypto_root **ret_root) {
    struct tc_buf why = {0};
    tc_err err = rootkey_open(urls, ret_root, &why);
    if (err != TC_OK)
        fprintf(stderr, "tercet: cannot open the root key: %s\n", files_text(&why));
    tc_buf_deinit(&why);
    return err == TC_OK;
}

static bool open_configured(const char *config, struct crypto_root **ret_root) {
    struct daemon_options parser = {0};
    struct ctl_options found = {0};
    bool ok = connect_read_config(config, &parser, &found) && open_urls(found.root_key, ret_root);
    daemon_options_deinit(&parser);
    return ok;
}

bool cli_root_key_open(const char *option, const char *config, const char *local_directory,
                       struct crypto_root **ret_root) {
    const char *urls = is_set(option) ? option : getenv(CLI_ROOT_KEY_VARIABLE);
    struct layout l = {0};
    if (!is_set(urls) && is_set(config))
        return open_configured(config, ret_root);
    if (!is_set(urls) && is_set(local_directory)) {
        snprintf(l.data, sizeof l.data, "%s", local_directory);
        if (layout_load(&l) == TC_OK)
            urls = layout_root_key(&l);
    }
    return open_urls(urls, ret_root);
}

/* If a relative path follows the first word of `part`, return that word's length. */
static size_t relative_path_offset(const char *part) {
    static const char *const words[] = {"file:", "recovery:", "ca=", "credentials=", "token-file="};
    for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
        size_t len = strlen(words[i]);
        if (strncmp(part, words[i], len) == 0 && part[len] != '/')
            return len;
    }
    return 0;
}

void cli_root_key_make_absolute(const char *urls, struct tc_buf *ret_urls) {
    char *directory = getcwd(NULL, 0);
    while (*urls) {
        size_t offset = directory ? relative_path_offset(urls) : 0, len = strcspn(urls, ",?&");
        len += strspn(urls + len, ",?& ");
        if (offset > 0)
            tc_buf_printf(ret_urls, "%.*s%s/", (int)offset, urls, directory);
        tc_buf_append(ret_urls, urls + offset, len - offset);
        urls += len;
    }
    free(directory);
}

static bool sync_parent(const char *path) {
    char copy[FILES_PATH_BYTES];
    snprintf(copy, sizeof copy, "%s", path);
    int fd = open(dirname(copy), O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return false;
    bool ok = fsync(fd) == 0;
    close(fd);
    return ok;
}

bool cli_root_key_generate(const char *path) {
    struct tc_buf text = {0};
    rootkey_generate(&text);
    int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    bool ok = fd >= 0 && write(fd, text.data, text.len) == (ssize_t)text.len && fsync(fd) == 0 &&
              sync_parent(path);
    if (!ok)
        fprintf(stderr, "tercet: cannot create the key file %s: %s\n", path,
                strerrordesc_np(errno));
    if (fd >= 0 && !ok)
        (void)unlink(path);
    if (fd >= 0)
        close(fd);
    crypto_wipe_buf(&text);
    return ok;
}
