/* Declarations shared by the files of `tercet export`. */
#ifndef TC_CLI_TRANSFER_EXPORT_H
#define TC_CLI_TRANSFER_EXPORT_H

#include "cli/common/progress.h"
#include "http/apiclient/client.h"
#include "table_info.h"
#include "transfer/export.h"

/* A value of --format. */
struct export_format {
    const char *name;
    enum transfer_format format;
    enum transfer_csv_style csv_style;
};
enum {
    EXPORT_FORMAT_COUNT = 5,
};
/* State files store an index into this array, so new formats go at the end. */
extern const struct export_format EXPORT_FORMATS[EXPORT_FORMAT_COUNT];

/* Part of the table's key space, scanned page by page. */
struct export_segment {
    struct client_call call;
    struct export_run *run;
    uint32_t index;
    bool done;
    bool busy;          /* a request is in flight */
    struct tc_buf next; /* LastEvaluatedKey, as JSON; empty: from the beginning */
};

struct export_run {
    struct client *client;
    struct table_info table;
    struct transfer_place *place;
    struct transfer_export *out;
    char id[TRANSFER_ID_BYTES];
    char state_name[300];
    size_t format; /* index into EXPORT_FORMATS */
    enum transfer_codec codec;
    struct tc_slice keys[2]; /* the key attributes, which are the first CSV columns */
    uint64_t started_ms;
    uint32_t connections;
    struct export_segment *segments;
    uint32_t segment_count;
    uint32_t next_segment; /* the first segment that has not been started */
    uint32_t running;
    struct progress progress;
    bool failed; /* an error has been printed */
    bool broken; /* the buffered items are incomplete and must not be written */
    bool warned_of_types, warned_of_formulas;
    struct json_item reader;
    struct tc_arena arena;
    struct tc_buf item;
};

/* Scan the rest of the table, stopping early if `*stop` is set. The state file is updated after
 * each data file. Returns false after printing an error. */
bool export_scan(struct export_run *run, const volatile int *stop);

/* Save the state file, which lists the written files and the position of each segment. It is
 * stored next to the export's directory, and is removed when the export is complete. */
TC_MUST_USE tc_err export_state_save(struct export_run *run);
/* Load the state of an interrupted export: id, format, codec, started_ms and segments.
 * *ret_files and *ret_billed_bytes are the arguments for transfer_export_resume.
 *   Errors   TC_ENOTFOUND  there is no state file
 *            TC_EINVAL     the file is invalid, or belongs to another table */
TC_MUST_USE tc_err export_state_load(struct export_run *run, struct tc_buf *ret_files,
                                     uint64_t *ret_billed_bytes);

#endif
