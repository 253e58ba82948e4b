#include "local_root_key.h"

#include "cli/common/files.h"
#include "cli/common/root_key.h"
#include "local_lock.h"

#include <stdio.h>
#include <stdlib.h>

static bool set_urls(struct layout *l, const char *urls) {
    struct crypto_root *root = NULL;
    struct tc_buf absolute = {0};
    cli_root_key_make_absolute(urls, &absolute);
    bool ok = absolute.len > 0 && absolute.len < sizeof l->root_key;
    if (!ok)
        fprintf(stderr, "tercet local: --root-key takes 1 to %zu characters\n",
                sizeof l->root_key - 1);
    ok = ok && cli_root_key_open(urls, /* config= */ NULL, /* local_directory= */ NULL, &root);
    if (ok)
        memcpy(l->root_key, files_text(&absolute), absolute.len + 1);
    crypto_root_free(root);
    tc_buf_deinit(&absolute);
    return ok;
}

static bool set_none(struct layout *l, bool fresh) {
    if (!fresh && layout_root_key(l)[0] && files_exists(l->data, "cluster.conf")) {
        fprintf(stderr, "tercet local: --no-encryption applies only to a new cluster. Omit it, or "
                        "delete the data with --fresh\n");
        return false;
    }
    snprintf(l->root_key, sizeof l->root_key, LAYOUT_NO_ROOT_KEY);
    return true;
}

bool local_set_root_key(struct layout *l, const struct local_options *o) {
    if (o->root_key == NULL && !o->no_encryption)
        return true;
    const struct layout before = *l;
    (void)unsetenv(CLI_ROOT_KEY_VARIABLE); /* it would override the option in the daemons */
    if (!(o->no_encryption ? set_none(l, o->fresh) : set_urls(l, o->root_key)))
        return false;
    if (!o->fresh && strcmp(layout_root_key(&before), layout_root_key(l)) != 0 &&
        local_count_running(&before) > 0)
        fprintf(stderr, "tercet local: warning: running daemons keep their root key until they are "
                        "restarted\n");
    return true;
}

static bool has_key_ring(const struct layout *l) {
    char name[FILES_PATH_BYTES];
    for (size_t i = 0; i < l->count; i++) {
        snprintf(name, sizeof name, "%s/keys", l->daemons[i].node);
        if (files_exists(l->data, name))
            return true;
    }
    return false;
}

void local_print_root_key(const struct layout *l) {
    const char *urls = getenv(CLI_ROOT_KEY_VARIABLE);
    const char *remark = "";
    urls = urls ? urls : layout_root_key(l);
    if (strcmp(urls, CRYPTO_DEVELOPMENT_KEY_NAME) == 0)
        remark = " (published, so it protects nothing)";
    else if (urls[0] && !has_key_ring(l))
        remark = " (the data is plain until you run `tercet encryption enable`)";
    printf("  root key     %s%s\n\n", urls[0] ? urls : LAYOUT_NO_ROOT_KEY, remark);
}
