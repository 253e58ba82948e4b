/* The root user's access keys, which the console needs while no router responds. The file is read
 * for each check, so a key stops working as soon as it is removed. */
#include "server_private.h"

#include "crypto/secret.h"

#include <stdio.h>

#define PUBLISHED_KEY "tercet:tercet-local-secret"

enum {
    FILE_BYTES_MAX = 1 << 20,
};

/* Returns the number of bytes read. A part of the file could end in a part of a secret, so the
 * result is 0 unless the file was read to its end. */
static size_t read_file(const struct server_config *config, uint8_t *text) {
    const char *path = config->options->credentials_file;
    FILE *file = fopen(path, "rbe");
    size_t len = 0;
    if (file) {
        len = fread(text, 1, FILE_BYTES_MAX, file);
        len = feof(file) ? len : 0;
        (void)fclose(file);
    }
    if (len == 0)
        DAEMON_WARN(config->daemon->log,
                    "cannot read any access key, so signing in needs a router: file=\"%s\" "
                    "do=\"check the path and the owner of --credentials-file\"",
                    path);
    return len;
}

bool root_keys_include(const struct server_config *config, const struct session *session) {
    const struct console_options *o = config->options;
    if (o->credentials_file[0] == '\0') {
        /* A configuration file may give the routers keys that the console does not see. */
        bool is_published = o->local && !o->credentials[0] && !config->daemon->common.config[0];
        return session_is_listed(session,
                                 tc_slice_str(is_published ? PUBLISHED_KEY : o->credentials));
    }
    struct tc_buf text = {0};
    text.len = read_file(config, tc_buf_reserve(&text, FILE_BYTES_MAX));
    bool is_listed = session_is_listed(session, tc_buf_slice(&text));
    crypto_wipe_buf(&text);
    return is_listed;
}
