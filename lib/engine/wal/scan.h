/* The segment scanner. It reads one segment and distinguishes valid records, a torn final batch
 * and corruption. It never writes.
 *
 * Recovery uses the scanner, and a fuzz target runs it on arbitrary bytes. The scanner allocates
 * one buffer of the size of a segment.
 */
#ifndef TC_ENGINE_WAL_SCAN_H
#define TC_ENGINE_WAL_SCAN_H

#include "engine/wal/encrypt.h"

struct wal_found {
    uint64_t offset;
    uint64_t lsn;
    struct wal_frame frame;
};

struct wal_scanned {
    struct wal_record rec;
    uint64_t lsn;
    uint32_t offset;
    uint32_t body_len;
    struct tc_slice body; /* valid during the visit; empty when faulty */
    bool faulty;          /* listed in its batch's frame, but unreadable */
    bool encrypted;
};

struct wal_scan {
    uint8_t *bytes;
    uint64_t capacity_bytes;
    struct tc_buf frame;   /* the decrypted frame of the current batch */
    struct tc_buf scratch; /* any other decrypted record */
    /* Set by the caller for each segment. */
    struct crypto_cipher *cipher; /* NULL without a ring */
    bool rejects_plain;
    struct tc_file *file;
    uint64_t size_bytes;
    uint32_t seq;
    /* The mark file or a later segment proves that records up to this lsn were acknowledged. */
    uint64_t proven_lsn;
    uint64_t lsn_end; /* exclusive upper bound on the lsns in this segment */
    /* Updated as the scan proceeds. */
    uint64_t next_lsn;
    uint64_t offset;
    uint64_t loaded;
    uint64_t unreadable_end;
    uint64_t torn_bytes;
    uint64_t oldest_lsn; /* highest oldest_lsn in any frame */
    bool identity_lost;
    bool key_failed; /* an intact record could not be decrypted */
};

typedef void wal_scan_visit(void *user, const struct wal_scanned *r);

TC_MUST_USE tc_err wal__scan_init(struct wal_scan *s, uint64_t capacity_bytes);
void wal__scan_deinit(struct wal_scan *s);
/* Visit every record from s->next_lsn up to end_lsn (exclusive; UINT64_MAX: to the end).
 *   Errors  TC_EIO   blocks at the log's end cannot be read
 *           TC_EKEY  an intact record cannot be decrypted */
TC_MUST_USE tc_err wal__scan_segment(struct wal_scan *s, uint64_t end_lsn, wal_scan_visit *visit,
                                     void *user);
/* Read a segment's sequence number and first lsn from its first batch. Use this when the segment
 * header is damaged. */
bool wal__scan_peek(struct wal_scan *s, uint32_t *ret_seq, uint64_t *ret_first_lsn);

#endif
