#include "daemon/root_key/root_key.h"

#include "base/assert.h"
#include "base/minmax.h"
#include "daemon/key_providers/rootkey.h"
#include "daemon/periodic.h"
#include "objstore/credentials.h"

enum {
    RETRY_MS = 10000, /* after a failed probe */
};

static struct daemon_root_key *root_key_of(struct daemon_extension *e) {
    return TC_CONTAINER(e, struct daemon_root_key, extension);
}

static struct daemon_metric *gauge_of(const struct daemon_root_key *k, size_t index) {
    const struct crypto_root_key *key = k->root->keys[index];
    const char *role = index == 0 ? "primary" : key->is_recovery ? "recovery" : "previous";
    return daemon_metric_with(k->metrics.failing, key->name, role);
}

/* Open the key again, as a restart would, to notice a key file that was removed or replaced. */
static bool probe_key(struct daemon_root_key *k, size_t index, struct tc_buf *ret_why) {
    struct crypto_root_key *key = rootkey_reopen(k->options.root_key, index, ret_why);
    if (key == NULL)
        return false;
    bool usable = strcmp(key->name, k->root->keys[index]->name) == 0;
    if (usable)
        usable = rootkey_probe(key, &k->samples[index], ret_why) == TC_OK;
    else
        tc_buf_printf(ret_why, "its file now holds another key, %s", key->name);
    key->free(key);
    return usable;
}

static bool probe_and_report(struct daemon_root_key *k, size_t index) {
    const char *name = k->root->keys[index]->name;
    struct daemon_metric *failing = gauge_of(k, index);
    struct tc_buf why = {0};
    bool usable = probe_key(k, index, &why);
    if (!usable)
        DAEMON_WARN(k->daemon->log,
                    "a root key is unusable, so do not restart this daemon: key=%s why=\"%.*s\"",
                    name, TC_SLICE_ARGS(tc_buf_slice(&why)));
    else if (daemon_metric_value(failing))
        DAEMON_INFO(k->daemon->log, "the root key is usable again: key=%s", name);
    daemon_metric_set(failing, !usable);
    tc_buf_deinit(&why);
    return usable;
}

static uint64_t run_probes(void *user) {
    struct daemon_root_key *k = user;
    uint64_t wait_ms = k->options.root_key_probe_ms;
    for (size_t i = 0; i < k->root->count; i++)
        if (!probe_and_report(k, i))
            wait_ms = min_u64(wait_ms, RETRY_MS);
    return wait_ms;
}

static tc_err open_root(struct daemon_extension *e, struct daemon *d, struct tc_buf *ret_problem) {
    struct daemon_root_key *k = root_key_of(e);
    struct tc_buf why = {0};
    k->daemon = d;
    tc_err err = rootkey_open(k->options.root_key, &k->root, &why);
    if (err != TC_OK)
        tc_buf_printf(ret_problem, "--root-key: %.*s", TC_SLICE_ARGS(tc_buf_slice(&why)));
    tc_buf_deinit(&why);
    return err;
}

/* Every daemon that uses a role, for any service, has this extension. */
static void log_failed_renewal(void *log, const char *why, uint64_t left_s) {
    DAEMON_WARN(log,
                "cannot renew the role's credentials; requests to AWS will fail when they expire: "
                "expires_in_s=%llu why=\"%s\"",
                (unsigned long long)left_s, why);
}

static tc_err start_probes(struct daemon_extension *e) {
    struct daemon_root_key *k = root_key_of(e);
    objstore_credentials_set_reporter(log_failed_renewal, k->daemon->log);
    if (k->root == NULL)
        return TC_OK;
    for (size_t i = 0; i < k->root->count; i++)
        daemon_metric_set(gauge_of(k, i), 0);
    if (crypto_root_is_development(k->root)) {
        DAEMON_INFO(k->daemon->log, "using the development root key, which protects nothing");
        if (k->root->count == 1)
            return TC_OK;
    }
    const struct daemon_periodic_config task = {.name = "root-key", .run = run_probes, .user = k};
    tc_err err = daemon_periodic_start(&task, &k->prober);
    if (err != TC_OK)
        DAEMON_ERROR(k->daemon->log, "cannot start the root key probe: err=%s", tc_err_name(err));
    return err;
}

static void close_root(struct daemon_extension *e) {
    struct daemon_root_key *k = root_key_of(e);
    objstore_credentials_set_reporter(NULL, NULL);
    daemon_periodic_stop(k->prober);
    for (size_t i = 0; i < CRYPTO_ROOT_KEYS_MAX; i++)
        tc_buf_deinit(&k->samples[i]);
    crypto_root_free(k->root);
    k->prober = NULL;
    k->root = NULL;
}

struct daemon_extension *daemon_root_key_extension(struct daemon_root_key *k) {
    *k = (struct daemon_root_key){.extension = {.options = daemon_root_key_options_table(),
                                                .options_values = &k->options,
                                                .metrics = daemon_root_key_metrics_table(),
                                                .metrics_values = &k->metrics,
                                                .open = open_root,
                                                .start = start_probes,
                                                .close = close_root}};
    return &k->extension;
}
