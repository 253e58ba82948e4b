/* Reads a page of the log for ReadLog or GroupTail, and sends the response.
 *
 * A short page whose entries are in memory is sent immediately. Any other page is read and encoded
 * on one of STORE_STREAM_READERS threads, which replication never needs. A page refers to neither
 * its replica nor the log, so it delays no trimming and no deletion.
 */
#ifndef TC_ENGINE_STORE_STREAM_LOG_PAGE_H
#define TC_ENGINE_STORE_STREAM_LOG_PAGE_H

#include "engine/store/store_private.h"

enum {
    STORE_LOG_PAGE_BYTES_MAX = 1 << 20, /* unless the page has only one entry */
    STORE_LOG_PAGES_MAX = 32,           /* queued or running */
};

struct store_log_range {
    uint64_t first; /* above the log's base */
    uint64_t last;
    uint64_t bytes_max;
};

/* Makes the response from the entries. `add` and `finish` may run on a reader thread. */
struct store_page_builder {
    /* Returns false to end the page after this entry. */
    bool (*add)(struct store_page_builder *b, const struct paxos_entry *e, struct tc_slice body);
    /* Returns the response's error. It is not called if the first entry is unreadable. */
    tc_err (*finish)(struct store_page_builder *b);
    void (*drop)(struct store *s, struct store_page_builder *b); /* frees all but `reply` */
    struct tc_buf reply;                                         /* packed */
};

/* Respond to the token, now or later, with a page from the start of the range. The builder is
 * dropped in any case. After an error, the caller must respond.
 *   Errors   TC_EUNAVAILABLE (the first entry is missing or damaged), TC_EBUSY */
TC_MUST_USE tc_err store__log_page_respond_take(struct replica *r, uint64_t token,
                                                struct store_log_range range,
                                                struct store_page_builder *builder);
/* Return the next page as a job for a reader thread, or NULL. */
struct store_job *store__log_page_take(struct store *s);
void store__log_pages_deinit(struct store *s);

#endif
