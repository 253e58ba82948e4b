/* Answers about exports and imports; like api_write.h. */
#ifndef TC_ROUTER_API_WRITE_TRANSFER_H
#define TC_ROUTER_API_WRITE_TRANSFER_H

#include "router/api/api_arn.h"
#include "router/api/api_write.h"
#include "router/api/transfer/api_types_transfer.h"

/* What both have; texts that are empty are left out. */
struct api_job {
    struct api_arn arn;
    struct tc_slice status;
    uint64_t started_ms, ended_ms; /* 0: it goes on */
    struct tc_slice token;
    struct tc_slice bucket, bucket_owner, prefix;
    struct tc_slice failure_code, failure_text;
};

struct api_export_description {
    struct api_job job;
    struct tc_slice table_uuid;
    uint64_t at_ms;
    uint64_t from_ms; /* incremental; 0: all of it */
    bool old_images;
    struct tc_slice manifest, sse_algorithm, sse_key;
    uint64_t bytes, items; /* once it has ended */
};
void api_write_export(struct tc_buf *out, const struct api_export_description *e);
void api_write_exports_each(struct tc_buf *out, const struct api_export_description *e);

struct api_import_description {
    struct api_job job;
    const struct api_table_description *table;
    unsigned format;      /* enum api_data_format */
    unsigned compression; /* enum api_compression */
    struct tc_slice delimiter;
    const struct tc_slice *header;
    size_t header_count;
    uint64_t read_bytes, read_items, taken_items, errors;
};
void api_write_import(struct tc_buf *out, const struct api_import_description *i);
void api_write_imports_each(struct tc_buf *out, const struct api_import_description *i);

/* ListExports, ListImports: begin with the list's member, each, end; next: empty: no more. */
void api_write_jobs_begin(struct tc_buf *out, const char *member);
void api_write_jobs_end(struct tc_buf *out, struct tc_slice next);

#endif
