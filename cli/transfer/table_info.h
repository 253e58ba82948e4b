/* described: what the API says about a table, as exports and imports need it. */
#ifndef TC_CLI_TRANSFER_TABLE_INFO_H
#define TC_CLI_TRANSFER_TABLE_INFO_H

#include "base/arena.h"
#include "apiclient/client.h"
#include "transfer/csv.h"

enum {
    DESCRIBED_ATTRIBUTES_MAX = 64,
};

struct described {
    char name[256];
    struct tc_arena arena; /* holds the texts */
    struct tc_buf answer;  /* so does this */
    struct tc_slice arn;
    struct tc_slice id;
    struct tc_slice status;
    uint64_t items; /* now and then counted */
    uint64_t bytes;
    struct transfer_attribute attributes[DESCRIBED_ATTRIBUTES_MAX]; /* the partition key first */
    size_t attribute_count;
};

/* May be one: then it needs no escapes. */
bool described_is_name(const char *name);
/* Ask. Errors: TC_ENOTFOUND, others; all are told on standard error, but TC_ENOTFOUND */
TC_MUST_USE tc_err described_get(struct client *c, const char *name, struct described *ret);
void described_deinit(struct described *d);
/* Make a table of the keys "NAME:TYPE[,NAME:TYPE]" and wait until it can be used. Errors are told.
 */
TC_MUST_USE tc_err described_create(struct client *c, const char *name, const char *keys,
                                    struct described *ret);
/* Does the table have these keys? */
bool described_has_keys(const struct described *d, const char *keys);

#endif
