/* The root key of a daemon: its options, waiting for the key service, and a periodic probe.
 *
 *   spec.extension = daemon_root_key_extension(&k);   before daemon_setup, which opens k.root
 *   daemon_root_key_wait(&k, open_rings, user);       only if the daemon cannot start without them
 *
 * daemon_serve starts the probe, and daemon_teardown stops it and frees k.root. A daemon keeps its
 * unwrapped rings, so a failed probe only sets a metric: it warns that a restart would not succeed.
 */
#ifndef TC_DAEMON_ROOT_KEY_H
#define TC_DAEMON_ROOT_KEY_H

#include "crypto/root.h"
#include "daemon/daemon.h"

#define DAEMON_ROOT_KEY_OPTIONS(X)                                                                 \
    X(STRING, root_key, "", 0, 4096, "URL,...",                                                    \
      "root keys for encryption at rest: file:PATH, aws-kms:ARN, vault:MOUNT/KEY?endpoint=URL or " \
      "recovery:PATH; the first key and recovery keys wrap key rings, and any key unwraps them")   \
    X(DURATION, root_key_probe_ms, "60s", 100, 86400000, "ms",                                     \
      "interval between checks that the root keys are still usable")

#define DAEMON_ROOT_KEY_METRICS(X)                                                                 \
    X(GAUGE, failing, "", "key,role",                                                              \
      "1 if the last check of this root key failed, so that the daemon may be unable to restart; " \
      "the role is primary, recovery or previous")

DAEMON_OPTIONS(daemon_root_key_options, "Encryption at rest", DAEMON_ROOT_KEY_OPTIONS)
DAEMON_METRICS(daemon_root_key_metrics, "root_key", DAEMON_ROOT_KEY_METRICS)

struct daemon_root_key {
    struct crypto_root *root; /* NULL without --root-key; constant after daemon_setup */
    struct daemon_root_key_options options;
    struct daemon_root_key_metrics metrics;
    struct daemon_extension extension;
    struct daemon *daemon;
    struct daemon_periodic *prober;
    struct tc_buf samples[CRYPTO_ROOT_KEYS_MAX]; /* for rootkey_probe */
};

struct daemon_extension *daemon_root_key_extension(struct daemon_root_key *k);

/* Call `attempt` until it returns anything but TC_EUNAVAILABLE, and return that result. Meanwhile,
 * /livez succeeds and /readyz fails with the reason that `attempt` appended. Failures are logged.
 * Returns TC_EUNAVAILABLE if a signal stops the daemon. Call this on the main thread, before
 * daemon_serve. */
TC_MUST_USE tc_err daemon_root_key_wait(struct daemon_root_key *k,
                                        tc_err (*attempt)(void *user, struct tc_buf *ret_why),
                                        void *user);

#endif
