/* `tercet recover --transactions`: lists and undoes transactions that are applied in part. */
#ifndef TC_CLI_RECOVERY_RECOVER_TRANSACTIONS_H
#define TC_CLI_RECOVERY_RECOVER_TRANSACTIONS_H

#include "admin/cluster.h"
#include "recovery/reporter.h"

struct recover_transactions_options {
    uint64_t since_ms;
    const char *apply, *archive, *root_key, *directory; /* each may be NULL */
    bool json;
    /* The check follows `recover --apply`, which has printed the JSON document and succeeds even if
     * the check cannot run. */
    bool follows_recovery;
};

/* Returns the exit status. */
int recover_transactions(struct cluster *c, const struct recover_transactions_options *o,
                         const struct recovery_reporter *reporter);
/* Warn that the check has not run, and print its command. */
void recover_transactions_remind(uint64_t since_ms);

#endif
