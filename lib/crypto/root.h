/* Root keys, which wrap key rings (crypto/wrap.h) and nothing else.
 *
 * struct crypto_root is the value of --root-key. Its first key wraps, together with any recovery
 * keys, and all its keys unwrap. A NULL `const struct crypto_root *` means that the program has no
 * root key. lib/daemon/key_providers implements the keys that need I/O.
 *
 * Threads: any thread may use a root key. A call to a key service can block for seconds.
 */
#ifndef TC_CRYPTO_ROOT_H
#define TC_CRYPTO_ROOT_H

#include "base/err.h"
#include "crypto/random.h"
#include "crypto/secret.h"

#define CRYPTO_DEVELOPMENT_KEY_NAME "development"

enum {
    CRYPTO_ROOT_KEYS_MAX = 4,
    CRYPTO_ROOT_NAME_BYTES = 256, /* including the NUL */
    CRYPTO_ROOT_NAMES_BYTES = CRYPTO_ROOT_KEYS_MAX * CRYPTO_ROOT_NAME_BYTES,
    CRYPTO_ROOT_WRAPPED_BYTES_MAX = 8192,
};

/* On failure, both functions append the reason to ret_why.
 *   Errors   TC_EUNAVAILABLE  the key service is unreachable or rejects the credentials
 *            TC_EKEY          the key is wrong, disabled or deleted */
struct crypto_root_key {
    /* KIND:ID. It is public, and is the same on every machine. */
    char name[CRYPTO_ROOT_NAME_BYTES];
    bool is_recovery;
    tc_err (*wrap)(const struct crypto_root_key *k, struct crypto_random *random,
                   const struct crypto_key *key, struct tc_buf *ret_wrapped,
                   struct tc_buf *ret_why);
    /* NULL for the public half of a recovery key. */
    tc_err (*unwrap)(const struct crypto_root_key *k, struct tc_slice wrapped,
                     struct crypto_key *ret_key, struct tc_buf *ret_why);
    void (*free)(struct crypto_root_key *k);
};

struct crypto_root {
    struct crypto_root_key *keys[CRYPTO_ROOT_KEYS_MAX];
    size_t count; /* at least 1 */
};

/* Create a root key from its bytes. Its name is "file:" and a fingerprint. */
struct crypto_root_key *crypto_root_key_new(const struct crypto_key *key);
/* Create the development key, which is published and so protects nothing. */
struct crypto_root_key *crypto_root_key_development(void);

/* Name a key by its kind and the first 64 bits of the SHA-256 of `bytes`. */
void crypto_root_key_set_name(struct crypto_root_key *k, const char *kind, struct tc_slice bytes);
/* A name consists of printable ASCII without spaces, commas, double quotes and backslashes. */
bool crypto_root_name_is_valid(struct tc_slice name);
/* Check that `wrapped` unwraps to `expected`. This succeeds for a key that cannot unwrap at all. */
TC_MUST_USE tc_err crypto_root_key_verify(const struct crypto_root_key *k, struct tc_slice wrapped,
                                          const struct crypto_key *expected,
                                          struct tc_buf *ret_why);

/* Create a root that owns `first`. */
struct crypto_root *crypto_root_new(struct crypto_root_key *first);
/* For simulators and tests: create a root with one key that depends only on the seed. */
struct crypto_root *crypto_root_seeded(uint64_t seed);
/* Free the root and its keys. NULL is a no-op. */
void crypto_root_free(struct crypto_root *root);
/* Return a root with only the development key. It is never freed. */
const struct crypto_root *crypto_root_development(void);

static inline bool crypto_root_key_wraps(const struct crypto_root *root, size_t index) {
    return index == 0 || root->keys[index]->is_recovery;
}

/* Return whether the development key is the one that wraps. `root` may be NULL. */
bool crypto_root_is_development(const struct crypto_root *root);
/* List the keys that wrap, in the form of crypto_ring_info.wrapped_by. NULL gives "". */
void crypto_root_names(const struct crypto_root *root, char ret_names[CRYPTO_ROOT_NAMES_BYTES]);

#endif
