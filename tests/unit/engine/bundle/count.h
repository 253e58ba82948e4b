/* An in-memory object store that counts requests by the categories of S3's price list. */
#ifndef TEST_BUNDLE_COUNT_H
#define TEST_BUNDLE_COUNT_H

#include "base/map.h"
#include "objstore/objstore.h"

struct count_store {
    struct objstore store;
    struct tc_map directories; /* "bundles" -> struct count_directory */
    uint64_t puts;
    uint64_t lists;
    uint64_t gets;
    uint64_t removes; /* free of charge */
    uint64_t objects; /* currently stored */
};

void count_store_init(struct count_store *c);
void count_store_deinit(struct count_store *c);

#endif
