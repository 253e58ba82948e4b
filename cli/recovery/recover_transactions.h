/* The part of `tercet recover` that lists and undoes transactions that are applied in part. */
#ifndef TC_CLI_RECOVERY_RECOVER_TRANSACTIONS_H
#define TC_CLI_RECOVERY_RECOVER_TRANSACTIONS_H

#include "cluster/admin/cluster.h"
#include "restore/recovery/recover_pending.h"

struct recover_transactions_options {
    uint64_t since_ms;
    struct recover_pending pending; /* a check that covers it and passes deletes it */
    const char *apply, *archive, *root_key, *directory; /* each may be NULL */
    bool json;
    bool follows_recovery; /* `recover --apply` has already printed the JSON document */
};

enum recover_check {
    RECOVER_CHECK_PASSED,
    RECOVER_CHECK_FAILED,
    RECOVER_CHECK_NO_RESULT, /* only an error was printed */
};

enum recover_check recover_transactions(struct cluster *c,
                                        const struct recover_transactions_options *o,
                                        const struct recovery_reporter *reporter);
/* Warn that the check has not run, and print its command. */
void recover_transactions_remind(uint64_t since_ms);

#endif
