/* Replaces the root key providers, which use real files and services. A process keeps the keys that
 * were configured when it started. */
#include "sim/suite/lifetime/act_encryption.h"
#include "sim/suite/suite.h"

struct root_keys {
    uint32_t primary, previous;
};

static struct root_keys configured;

void life_set_root_keys(uint32_t primary, uint32_t previous) {
    configured = (struct root_keys){primary, previous};
}

bool life_has_root_key(void) {
    return configured.primary != 0 && suite_current->region == 0;
}

static struct crypto_root_key *key_new(uint32_t number) {
    struct crypto_key key = {0};
    memcpy(key.bytes, &number, sizeof number);
    return crypto_root_key_new(&key);
}

static struct crypto_root *root_new(struct root_keys keys) {
    if (keys.primary == 0 || suite_current->region != 0)
        return NULL;
    struct crypto_root *root = crypto_root_new(key_new(keys.primary));
    if (keys.previous != 0)
        root->keys[root->count++] = key_new(keys.previous);
    return root;
}

struct crypto_root *life_root_new(void) {
    return root_new(configured);
}

tc_err __real_rootkey_open(const char *urls, struct crypto_root **ret_root, struct tc_buf *ret_why);
tc_err __wrap_rootkey_open(const char *urls, struct crypto_root **ret_root, struct tc_buf *ret_why);

tc_err __wrap_rootkey_open(const char *urls, struct crypto_root **ret_root,
                           struct tc_buf *ret_why) {
    static struct {
        uint64_t incarnation;
        struct root_keys keys;
    } given[SUITE_PROCS_MAX];
    const struct suite_proc *p = suite_proc_self();
    if (urls && strcmp(urls, CRYPTO_DEVELOPMENT_KEY_NAME) == 0)
        return __real_rootkey_open(urls, ret_root, ret_why);
    if (given[p->id].incarnation != p->incarnation)
        given[p->id].keys = configured;
    given[p->id].incarnation = p->incarnation;
    *ret_root = root_new(given[p->id].keys);
    return TC_OK;
}

struct crypto_root_key *__wrap_rootkey_reopen(const char *urls, size_t index,
                                              struct tc_buf *ret_why);

struct crypto_root_key *__wrap_rootkey_reopen(const char *urls, size_t index,
                                              struct tc_buf *ret_why) {
    struct crypto_root *root = NULL;
    if (__wrap_rootkey_open(urls, &root, ret_why) != TC_OK)
        return NULL;
    struct crypto_root_key *key = root->keys[index];
    root->keys[index] = root->keys[--root->count];
    crypto_root_free(root);
    return key;
}
