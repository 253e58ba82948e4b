/* transfer layout: the folder that an export of DynamoDB consists of.
 *
 *   [PREFIX/]AWSDynamoDB/ID/_started               empty: the export has begun
 *                        ID/data/NAME.json.gz      the items; of an incremental export in data/
 *                                                  beside ID/, with those of other exports
 *                        ID/manifest-files.json    one line for each data file
 *                        ID/manifest-summary.json  written last: the export is whole
 *                        ID/manifest-*.md5         base64 of the MD5 of each of the two
 *
 * Pure functions from and to text. "DynamoDB table export output format" in Amazon's guide names
 * the fields.
 */
#ifndef TC_TRANSFER_LAYOUT_H
#define TC_TRANSFER_LAYOUT_H

#include "base/arena.h"
#include "base/buf.h"
#include "base/err.h"

enum {
    TRANSFER_ID_BYTES = 24,        /* "01693685827463-2d8752fd" and the final zero */
    TRANSFER_DATA_NAME_BYTES = 27, /* 26 characters */
    TRANSFER_MD5_BYTES = 25,       /* base64 */
    TRANSFER_ETAG_BYTES = 35,
};

#define TRANSFER_FOLDER  "AWSDynamoDB/"
#define TRANSFER_SUMMARY "manifest-summary.json"
#define TRANSFER_FILES   "manifest-files.json"

/* The export's name, also the end of its ARN. */
void transfer_export_id(uint64_t created_ms, uint32_t random, char ret_id[TRANSFER_ID_BYTES]);
/* Name of a data file, without its suffix, from 128 random bits. */
void transfer_data_name(const uint8_t random[16], char ret_name[TRANSFER_DATA_NAME_BYTES]);
/* base64 of the bytes' MD5, as the manifests have it. */
void transfer_md5(struct tc_slice bytes, char ret_text[TRANSFER_MD5_BYTES]);
/* The ETag that S3 gives an object which was uploaded in one part of several possible ones. */
void transfer_etag(struct tc_slice bytes, char ret_text[TRANSFER_ETAG_BYTES]);
/* "2020-11-04T07:28:34.028Z" */
void transfer_put_time(struct tc_buf *out, uint64_t unix_ms);

/* One line of manifest-files.json. Texts need not end with zero. */
struct transfer_data_file {
    uint64_t items;
    bool has_items;      /* when read: the line has an itemCount */
    struct tc_slice md5; /* base64 */
    struct tc_slice etag;
    struct tc_slice key; /* in the bucket */
};
void transfer_data_file_write(struct tc_buf *out, const struct transfer_data_file *f);
/* Texts borrow from line and arena. Errors: TC_EINVAL */
TC_MUST_USE tc_err transfer_data_file_read(struct tc_slice line, struct tc_arena *arena,
                                           struct transfer_data_file *ret);

/* manifest-summary.json. Empty texts are written as null where the service does so. */
struct transfer_summary {
    struct tc_slice export_arn;
    struct tc_slice table_arn;
    struct tc_slice table_id;
    uint64_t started_ms, ended_ms;
    uint64_t at_ms;   /* full: the table as it stood then */
    uint64_t from_ms; /* incremental: what changed from here ... */
    uint64_t to_ms;   /* ... to here; 0: a full export */
    bool old_images;  /* incremental: with them */
    struct tc_slice bucket;
    struct tc_slice prefix;
    struct tc_slice sse_algorithm;
    struct tc_slice sse_kms_key;
    struct tc_slice files_key; /* of manifest-files.json */
    uint64_t billed_bytes;
    uint64_t items;
    bool has_items;         /* when read: the summary has an itemCount */
    struct tc_slice format; /* "DYNAMODB_JSON" */
};
void transfer_summary_write(struct tc_buf *out, const struct transfer_summary *s);
/* Reads what an import needs: files_key, format, items, table_arn, bucket, prefix and whether it
 * is incremental (to_ms is then 1). Unknown members are passed over. Errors: TC_EINVAL */
TC_MUST_USE tc_err transfer_summary_read(struct tc_slice text, struct tc_arena *arena,
                                         struct transfer_summary *ret);

#endif
