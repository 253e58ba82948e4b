#include "objstore/url.h"

#include "objstore/credentials.h"

#include <stdlib.h>

enum {
    URL_BYTES_MAX = 1024,
};

static void ignore_name(void *user, const char *name) {
    (void)user, (void)name;
}

static tc_err open_dir(const char *path, const struct objstore_url_env *env,
                       struct objstore **ret_store) {
    if (path[0] == 0)
        return TC_EINVAL;
    tc_err err =
        env->must_exist ? tc_fs_list(env->fs, path, ignore_name, NULL) : tc_fs_mkdir(env->fs, path);
    if (err != TC_OK && err != TC_EEXISTS)
        return err;
    return objstore_dir_open(env->fs, path, env->seed, ret_store);
}

struct s3_url {
    struct objstore_s3_config store;
    struct objstore_credentials_config credentials;
};

/* Apply one query parameter. Return false if its name is unknown. */
static bool set_parameter(struct s3_url *u, const char *name, const char *value) {
    struct objstore_s3_config *c = &u->store;
    if (strcmp(name, "endpoint") == 0)
        c->endpoint = value;
    else if (strcmp(name, "region") == 0)
        c->region = value;
    else if (strcmp(name, "ca") == 0)
        c->ca_file = value;
    else if (strcmp(name, "virtual") == 0)
        c->virtual_host = strcmp(value, "1") == 0;
    else if (strcmp(name, "credentials") == 0)
        u->credentials.file = value;
    else if (strcmp(name, "profile") == 0)
        u->credentials.profile = value;
    else
        return false;
    return true;
}

static bool parse_query(char *text, struct s3_url *u) {
    while (*text) {
        char *end = text + strcspn(text, "&");
        char *next = *end ? end + 1 : end;
        char *equals = memchr(text, '=', (size_t)(end - text));
        if (!equals)
            return false;
        *end = 0;
        *equals = 0;
        if (!set_parameter(u, text, equals + 1))
            return false;
        text = next;
    }
    return true;
}

/* getenv is safe here, because programs change their environment only while they start. */
static const char *read_environment(const char *name) {
    return getenv(name);
}

static tc_err open_store(struct s3_url *u, struct objstore **ret_store) {
    struct objstore_credentials credentials;
    tc_err err = objstore_credentials_find(&u->credentials, &credentials);
    u->store.credentials = &credentials;
    if (err == TC_OK)
        err = objstore_s3_new(&u->store, ret_store);
    u->store.credentials = NULL;
    objstore_credentials_wipe(&credentials);
    return err;
}

/* `text` is the URL after "s3://", and is modified in place. */
static tc_err open_s3(char *text, const struct objstore_url_env *env, struct objstore **ret_store) {
    char prefix[URL_BYTES_MAX + 2] = "";
    struct s3_url u = {.store = {.region = "us-east-1",
                                 .bucket = text,
                                 .shared = env->shared,
                                 .seed = env->seed,
                                 .clock = env->clock},
                       .credentials = {.fs = env->fs,
                                       .clock = env->clock,
                                       .key_id = env->key_id,
                                       .secret = env->secret,
                                       .variable = read_environment}};
    char *query = strchr(text, '?');
    if (!query)
        return TC_EINVAL;
    *query = 0;
    char *slash = strchr(text, '/');
    if (slash && slash[1]) {
        size_t len = strlen(slash + 1);
        memcpy(prefix, slash + 1, len);
        if (prefix[len - 1] != '/')
            prefix[len] = '/';
        u.store.prefix = prefix;
    }
    if (slash)
        *slash = 0;
    if (!parse_query(query + 1, &u) || !u.store.endpoint || text[0] == 0)
        return TC_EINVAL;
    return open_store(&u, ret_store);
}

tc_err objstore_url_open(const char *url, const struct objstore_url_env *env,
                         struct objstore **ret_store) {
    char text[URL_BYTES_MAX];
    size_t len = strlen(url);
    if (len >= sizeof text)
        return TC_EINVAL;
    memcpy(text, url, len + 1);
    if (strncmp(text, "dir:", 4) == 0)
        return open_dir(text + 4, env, ret_store);
    if (strncmp(text, "s3://", 5) == 0)
        return open_s3(text + 5, env, ret_store);
    return TC_EINVAL;
}
