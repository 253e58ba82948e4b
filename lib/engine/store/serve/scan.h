/* Builds one page of a range request from a table's items or the rows of a local or global index.
 *
 * A scan runs in slices, and keeps its place between them. With its view open (replica/view.h),
 * the page shows the state at `index`, whatever is applied between the slices.
 */
#ifndef TC_ENGINE_STORE_SERVE_SCAN_H
#define TC_ENGINE_STORE_SERVE_SCAN_H

#include "engine/store/replica/view.h"

struct store_page {
    struct tc_buf items;
    struct tc_buf last_key; /* of the last row evaluated */
    struct tc_buf last_row;
    uint64_t bytes;
    uint64_t fetch_bytes; /* of fetched items, each rounded up to read units */
    uint32_t count;
    uint32_t scanned;
    bool more; /* the page is full */
    bool at_end;
};

struct store_scan {
    struct replica *r;
    const Tercet__Pb__RangeRequest *req; /* borrowed */
    uint64_t index;
    struct store_page page;
    struct store_span span;
    struct store_view view;
    struct tc_buf bounds[2];  /* of the span, once the scan is kept */
    struct tc_buf position;   /* the last key visited, including rows that are not evaluated */
    struct tc_buf compared;   /* the progress of the filter on the next row */
    uint64_t work;            /* done so far, in bytes of plain rows */
    struct store_trail trail; /* tombstones and rows of other kinds */

    /* Scratch space. */
    struct tc_buf row;
    struct tc_buf base_key;
    struct tc_buf projected;
};

/* Start a scan of the applied state.
 *   Errors   TC_EINVAL  the request names no local index of the table, or has a malformed program
 */
TC_MUST_USE tc_err store__scan_init(struct store_scan *scan, struct replica *r,
                                    const Tercet__Pb__RangeRequest *req);
void store__scan_deinit(struct store_scan *scan);
/* Continue the scan. Returns TC_OK when the page is complete.
 *   work_max  pause after this much more work; 0: never
 *   Errors    TC_EPENDING  a read was deferred, or the scan paused
 *             TC_ECORRUPT, TC_EIO, TC_EUNAVAILABLE */
TC_MUST_USE tc_err store__scan_slice(struct store_scan *scan, uint64_t work_max);
/* Prepare a paused scan for changes of the replica. `req` is a copy of the request that outlives
 * the scan, and the scan must not move afterwards. */
void store__scan_keep(struct store_scan *scan, const Tercet__Pb__RangeRequest *req);

#endif
