/* bucket_list: validates bucket names and allow-lists of bucket names. Names in a list are
 * separated by commas or spaces, and "*" matches every bucket. */
#ifndef TC_TRANSFER_IO_BUCKET_LIST_H
#define TC_TRANSFER_IO_BUCKET_LIST_H

/* Return true if name follows S3's naming rules. Such a name cannot escape from a directory. */
bool transfer_is_bucket(const char *name);
bool transfer_bucket_list_is_valid(const char *list);
bool transfer_bucket_list_has(const char *list, const char *bucket);

#endif
