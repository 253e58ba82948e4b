/* Responses to the export and import operations, with the conventions of api_write.h. */
#ifndef TC_ROUTER_API_WRITE_TRANSFER_H
#define TC_ROUTER_API_WRITE_TRANSFER_H

#include "router/api/api_write.h"
#include "router/api/transfer/api_types_transfer.h"
#include "schema/arn.h"

/* The fields common to exports and imports. Empty strings are omitted from the response. */
struct api_job {
    struct api_arn arn;
    struct tc_slice status;
    uint64_t started_ms, ended_ms; /* ended_ms is 0 while the job is running */
    struct tc_slice token;
    struct tc_slice bucket, bucket_owner, prefix;
    struct tc_slice failure_code, failure_text;
};

struct api_export_description {
    struct api_job job;
    struct tc_slice table_uuid;
    uint64_t at_ms;
    uint64_t from_ms; /* start of an incremental export; 0 for a full one */
    bool old_images;
    unsigned format;        /* enum api_data_format */
    struct tc_slice filter; /* from api_write_export_filter; may be empty */
    struct tc_slice manifest, sse_algorithm, sse_key;
    uint64_t bytes, items; /* valid once the job has ended */
};
/* Append a FilterSpecification as a JSON object. Equal specifications give equal text. */
void api_write_export_filter(struct tc_buf *out, const struct api_read_page *filter);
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

/* ListExports and ListImports: call api_write_jobs_begin with the name of the list, then the
 * matching *_each function for every job, then api_write_jobs_end. `next` is empty on the final
 * page. */
void api_write_jobs_begin(struct tc_buf *out, const char *member);
void api_write_jobs_end(struct tc_buf *out, struct tc_slice next);

#endif
