/* The parts of a DescribeTable response that exports and imports need. */
#ifndef TC_CLI_TRANSFER_TABLE_INFO_H
#define TC_CLI_TRANSFER_TABLE_INFO_H

#include "base/arena.h"
#include "http/apiclient/client.h"
#include "transfer/format/csv.h"

enum {
    TABLE_INFO_ATTRIBUTES_MAX = TRANSFER_ATTRIBUTES_MAX,
};

struct table_info {
    char name[256];
    struct tc_arena arena;  /* the slices below point into this arena */
    struct tc_buf response; /* or into this response */
    struct tc_slice arn;
    struct tc_slice id;
    struct tc_slice status;
    uint64_t items; /* approximate, because it is updated periodically */
    uint64_t bytes;
    struct transfer_attribute attributes[TABLE_INFO_ATTRIBUTES_MAX]; /* the partition key first */
    size_t attribute_count;
};

/* Return true for a valid table name. Such a name needs no JSON escaping. */
bool table_info_is_name(const char *name);
/* Call DescribeTable. Every error except TC_ENOTFOUND is printed on standard error. */
TC_MUST_USE tc_err table_info_get(struct client *c, const char *name, struct table_info *ret);
/* Read a table's description, or a CreateTable request. Errors: TC_EINVAL, which is printed. */
TC_MUST_USE tc_err table_info_parse(const char *name, struct tc_slice description,
                                    struct table_info *ret);
void table_info_deinit(struct table_info *d);
/* Create a table with the keys "NAME:TYPE[,NAME:TYPE]", and wait until it is active. Errors are
 * printed. */
TC_MUST_USE tc_err table_info_create(struct client *c, const char *name, const char *keys,
                                     struct table_info *ret);
/* Describe the table that table_info_create would create. `keys` is borrowed, and *ret must be
 * zeroed. Errors are printed. */
TC_MUST_USE tc_err table_info_assume(const char *name, const char *keys, struct table_info *ret);
/* Return true if the table has exactly these keys. */
bool table_info_has_keys(const struct table_info *d, const char *keys);

#endif
