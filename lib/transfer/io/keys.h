/* transfer keys: the rules for S3 object keys, and how a directory tree stores such keys.
 *
 * In S3, "a//b", "./a" and "a/../b" are distinct, ordinary keys. A directory tree stores each
 * component before a slash as a directory of the same name, with two exceptions:
 *
 *    ~tercet=NAME   a component that is empty, "." or "..", or that begins with "~tercet"
 *    ~tercet+PART   a leading part of a component of more than 255 bytes; the rest is below it
 *
 * No key can therefore refer to a file outside the tree. All functions are pure.
 */
#ifndef TC_TRANSFER_IO_KEYS_H
#define TC_TRANSFER_IO_KEYS_H

enum {
    TRANSFER_NAME_BYTES_MAX = 1024,
    TRANSFER_DIRECTORY_BYTES_MAX = 255,
};

#define TRANSFER_KEY_TOO_LONG "an object key would be longer than 1024 bytes; use a shorter prefix"
#define TRANSFER_KEY_ESCAPES                                                                       \
    "the \"..\" components of an object key lead out of the bucket; use another prefix"

/* Return NULL if S3 accepts the key or prefix, and otherwise one of the two messages above. */
const char *transfer_key_problem(const char *key);
/* Return true if name is relative, is not too long, and has no empty, "." or ".." component. */
bool transfer_name_ok(const char *name);
/* Return true if a server that treats keys as paths could resolve `key` to something inside
 * `folder`, which ends with a slash. That is assumed for every key with a ".." component. */
bool transfer_key_may_reach(const char *key, const char *folder);
/* Return what goes between a user's prefix and the names below it: "/", or "" if the prefix is
 * empty or already ends with a slash. */
const char *transfer_prefix_separator(const char *prefix);

/* Name the next directory on the way to a key, and advance *key past it. Returns false if only the
 * file name is left. */
bool transfer_key_next_directory(const char **key, char ret_name[TRANSFER_DIRECTORY_BYTES_MAX + 1]);
/* The reverse: return a directory's part of the key. *ret_separator is the "/" or "" after it. */
const char *transfer_key_of_directory(const char *name, const char **ret_separator);

#endif
