/* archive pack: the framing, compression and length-prefixed fields that archive objects share. */
#ifndef TC_ENGINE_ARCHIVE_PACK_H
#define TC_ENGINE_ARCHIVE_PACK_H

#include "base/buf.h"
#include "base/err.h"
#include "base/reader.h"

enum {
    ARCHIVE__PLAIN = 0,
    ARCHIVE__ZSTD = 1,
    ARCHIVE__FOOTER_BYTES = 16,
};

/* The framing of one kind of object: u64 magic, u32 version, the content, and the footer. */
struct archive__frame {
    uint64_t magic;
    uint32_t version;
    uint32_t footer_magic;
};

/* Append the magic and the version. Return the offset to pass to archive__end_frame. */
size_t archive__begin_frame(struct tc_buf *out, const struct archive__frame *frame);
/* Append the footer of the object that begins at offset `from`. */
void archive__end_frame(struct tc_buf *out, const struct archive__frame *frame, size_t from);
/* Verify an object's footer, magic and version, and return a reader of its content.
 *   Errors   TC_ECORRUPT */
TC_MUST_USE tc_err archive__open_frame(struct tc_slice object, const struct archive__frame *frame,
                                       struct tc_reader *ret_reader);
void archive__append_words(struct tc_buf *out, const uint64_t *words, size_t count);

/* Compress into `out`, which is overwritten, and return the codec. If compression does not save
 * space, return ARCHIVE__PLAIN; the caller then ignores `out`. */
uint32_t archive__pack(struct tc_slice plain, struct tc_buf *out);
/* Decompress into `scratch`, or return a view of `stored` if it is not compressed. The caller
 * must have checked `plain_bytes` against a limit.
 *   Errors   TC_ECORRUPT */
TC_MUST_USE tc_err archive__unpack(uint32_t codec, struct tc_slice stored, uint64_t plain_bytes,
                                   struct tc_buf *scratch, struct tc_slice *ret_plain);
/* Append the payload of a bundle, snapshot part or plan: u32 codec, u32 zero, u64 uncompressed
 * size, u64 stored size, and the stored bytes. */
void archive__append_packed(struct tc_buf *out, struct tc_slice plain, bool compress);
/* Read a payload written by archive__append_packed. The payload must extend to the end of `r`.
 *   Errors   TC_ECORRUPT; TC_ELIMIT  it is larger than bytes_max */
TC_MUST_USE tc_err archive__read_packed(struct tc_reader *r, uint64_t bytes_max,
                                        struct tc_buf *scratch, struct tc_slice *ret_plain);

void archive__set_u32(struct tc_buf *out, size_t at, uint32_t v);
/* Append the footer, which covers the bytes that start at offset `from`. Its layout is u32
 * CRC32C, u32 magic, u64 length. */
void archive__append_footer(struct tc_buf *out, size_t from, uint32_t magic);
TC_MUST_USE tc_err archive__check_footer(struct tc_slice object, uint32_t magic,
                                         struct tc_slice *ret_content);
/* Verify the footer of a manifest, manifest run, bundle, plan or list of positions.
 *   Errors   TC_ECORRUPT */
TC_MUST_USE tc_err archive_verify_footer(struct tc_slice object);

#endif
