#include "daemon/key_providers/rootkey_private.h"

#include <stdio.h>
#include <sys/resource.h>

/* Keys are also in OpenSSL's contexts and on stacks, so excluding single pages would not suffice.
 * The kernel ignores the size limit when it pipes a dump to a program, but not the filter. Unlike
 * PR_SET_DUMPABLE, both leave profilers and /proc/PID usable. */
static void disable_core_dumps(void) {
    (void)setrlimit(RLIMIT_CORE, &(struct rlimit){0}); /* lowering a limit cannot fail */
    FILE *filter = fopen("/proc/self/coredump_filter", "we");
    if (filter == NULL)
        return;
    fputs("0", filter);
    fclose(filter);
}

struct crypto_root_key *rootkey_open_key(const struct rootkey_url *url, struct tc_buf *ret_why) {
    if (url->kind != ROOTKEY_DEVELOPMENT)
        disable_core_dumps();
    switch (url->kind) {
    case ROOTKEY_FILE:
        return rootkey__open_file(url, ret_why);
    case ROOTKEY_RECOVERY:
        return rootkey__open_recovery(url, ret_why);
    case ROOTKEY_KMS:
        return rootkey__open_kms(url);
    case ROOTKEY_VAULT:
        return rootkey__open_vault(url);
    case ROOTKEY_DEVELOPMENT:
        break;
    }
    return crypto_root_key_development();
}

/* Rings record only the names of their keys, so two keys with one name could not be told apart. */
static bool can_add(const struct crypto_root *root, const struct crypto_root_key *key,
                    struct tc_buf *ret_why) {
    if (root == NULL && key->unwrap == NULL) {
        tc_buf_append_str(ret_why, "a public recovery key cannot unwrap; put the root key first");
        return false;
    }
    if (root && root->count == CRYPTO_ROOT_KEYS_MAX) {
        tc_buf_printf(ret_why, "at most %d keys can be listed", CRYPTO_ROOT_KEYS_MAX);
        return false;
    }
    for (size_t i = 0; root && i < root->count; i++)
        if (strcmp(root->keys[i]->name, key->name) == 0) {
            tc_buf_printf(ret_why, "the key %s is listed twice", key->name);
            return false;
        }
    return true;
}

static bool add_next_key(struct tc_slice *list, struct crypto_root **root, struct tc_buf *ret_why) {
    struct rootkey_url url;
    if (!rootkey_url_next(list, &url, ret_why))
        return false;
    struct crypto_root_key *key = rootkey_open_key(&url, ret_why);
    if (key == NULL)
        return false;
    if (!can_add(*root, key, ret_why)) {
        key->free(key);
        return false;
    }
    if (*root == NULL)
        *root = crypto_root_new(key);
    else
        (*root)->keys[(*root)->count++] = key;
    return true;
}

tc_err rootkey_open(const char *urls, struct crypto_root **ret_root, struct tc_buf *ret_why) {
    struct crypto_root *root = NULL;
    for (struct tc_slice list = tc_slice_str(urls ? urls : ""); list.len > 0;)
        if (!add_next_key(&list, &root, ret_why)) {
            crypto_root_free(root);
            return TC_EINVAL;
        }
    *ret_root = root;
    return TC_OK;
}

struct crypto_root_key *rootkey_reopen(const char *urls, size_t index, struct tc_buf *ret_why) {
    struct tc_slice list = tc_slice_str(urls);
    struct rootkey_url url;
    for (size_t i = 0; i <= index; i++)
        if (!rootkey_url_next(&list, &url, ret_why))
            return NULL;
    struct crypto_root_key *key = rootkey_open_key(&url, ret_why);
    if (key && index == 0 && !can_add(/* root= */ NULL, key, ret_why)) {
        key->free(key);
        return NULL;
    }
    return key;
}

tc_err rootkey_probe(const struct crypto_root_key *key, struct tc_buf *sample,
                     struct tc_buf *ret_why) {
    static const struct crypto_key plain = {"a probe, and not a secret"};
    bool is_first = sample->len == 0;
    if (!is_first)
        TC_TRY(crypto_root_key_verify(key, tc_buf_slice(sample), &plain, ret_why));
    struct tc_buf next = {0};
    tc_err err = key->wrap(key, crypto_random_system(), &plain, &next, ret_why);
    if (err == TC_OK && is_first)
        err = crypto_root_key_verify(key, tc_buf_slice(&next), &plain, ret_why);
    if (err == TC_OK) {
        tc_buf_clear(sample);
        tc_buf_append_slice(sample, tc_buf_slice(&next));
    }
    tc_buf_deinit(&next);
    return err;
}
