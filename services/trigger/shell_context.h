/* What all threads of tercet-trigger share. */
#ifndef TC_SERVICES_TRIGGER_SHELL_CONTEXT_H
#define TC_SERVICES_TRIGGER_SHELL_CONTEXT_H

#include "base/assert.h"
#include "daemon/log.h"
#include "daemon/root_key/root_key.h"
#include "env/posix/posix.h"
#include "metrics.h"
#include "options.h"

#include <pthread.h>
#include <stdatomic.h>
#include <sys/random.h>

struct access_key {
    char id[256];
    char secret[1024];
};

struct context {
    struct trigger_options options;
    struct trigger_metrics metrics;
    struct daemon_root_key root_key;
    struct daemon_log *log;
    uint64_t owner;       /* identifies this process in leases */
    atomic_size_t router; /* the router in use, modulo their number */
    pthread_mutex_t key_lock;
    struct access_key key;
};

/* Never returns 0. */
static inline uint64_t context_random(void) {
    uint64_t value = 0;
    ssize_t got = getrandom(&value, sizeof value, 0);
    TC_ASSERT(got == (ssize_t)sizeof value);
    return value ? value : 1;
}

#endif
