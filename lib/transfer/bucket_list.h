/* bucket_list: bucket names, and allow-lists of them. A list separates its names by commas or
 * spaces, and "*" stands for every bucket. */
#ifndef TC_TRANSFER_BUCKET_LIST_H
#define TC_TRANSFER_BUCKET_LIST_H

#include <stdbool.h>

/* As S3 names buckets, so the name cannot lead out of a directory. */
bool transfer_is_bucket(const char *name);
bool transfer_bucket_list_is_valid(const char *list);
bool transfer_bucket_list_has(const char *list, const char *bucket);

#endif
