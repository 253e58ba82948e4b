/* export: what the files of `tercet export` share. */
#ifndef TC_CLI_TRANSFER_EXPORT_H
#define TC_CLI_TRANSFER_EXPORT_H

#include "apiclient/client.h"
#include "table_info.h"
#include "cli/common/progress.h"
#include "transfer/export.h"

/* Part of the table's key space, scanned page by page. */
struct export_segment {
    struct client_call call;
    struct export_run *run;
    uint32_t index;
    bool done;
    bool busy;          /* a page is asked for */
    struct tc_buf next; /* LastEvaluatedKey, as JSON; empty: from the beginning */
};

struct export_run {
    struct client *client;
    struct described table;
    struct transfer_place *place;
    struct transfer_export *out;
    char id[TRANSFER_ID_BYTES];
    char state_name[300];
    enum transfer_format format;
    enum transfer_codec codec;
    struct tc_slice keys[2]; /* names: the first columns of CSV */
    uint64_t started_ms;
    uint32_t connections;
    struct export_segment *segments;
    uint32_t segment_count;
    uint32_t next_segment; /* not begun yet */
    uint32_t running;
    struct progress progress;
    bool failed; /* and it was told */
    bool broken; /* ... and what is in memory must not be written */
    struct json_item reader;
    struct tc_arena arena;
    struct tc_buf item;
};

/* Read the table from where it stands to the end, or until *stop. What was read is written and kept
 * in the state file, file by file. False: it failed, which was told. */
bool export_scan(struct export_run *run, const volatile int *stop);

/* The state file: what is written and where each segment goes on. It stands beside the export's
 * folder and is removed when that is whole. */
TC_MUST_USE tc_err export_state_save(struct export_run *run);
/* Take up an export that was stopped: id, format, codec, started_ms, segments, and in *ret_files
 * and *ret_billed_bytes what transfer_export_resume wants.
 *   Errors   TC_ENOTFOUND  there is none; TC_EINVAL  it is no such file, or of another table */
TC_MUST_USE tc_err export_state_load(struct export_run *run, struct tc_buf *ret_files,
                                     uint64_t *ret_billed_bytes);

#endif
