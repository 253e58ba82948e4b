/* transfer compression: streaming gzip and Zstandard compression and decompression.
 *
 * A stream is not thread-safe. It keeps one compression window and one input chunk in memory,
 * regardless of the stream's length. That is tens of kilobytes, or up to 128 MB if a Zstandard
 * frame requires it.
 */
#ifndef TC_TRANSFER_IO_COMPRESSION_H
#define TC_TRANSFER_IO_COMPRESSION_H

#include "base/buf.h"
#include "transfer/io/source.h"

enum transfer_codec {
    TRANSFER_PLAIN,
    TRANSFER_GZIP,
    TRANSFER_ZSTD,
    TRANSFER_ANY, /* decompression only: detect the codec from the first bytes */
};

/* Return a source that decompresses `from`, which is borrowed. Concatenated streams are read as
 * one, as the gzip and zstd programs do.
 * The returned source passes on the errors of `from`, and adds:
 *    TC_ECORRUPT  the stream is corrupt, truncated or uses another codec; the data before that
 *                 point has already been returned
 *    TC_ELIMIT    a Zstandard frame needs a window larger than 128 MB */
struct transfer_source *transfer_unpack_new(struct transfer_source *from,
                                            enum transfer_codec codec);
/* Return the stream's codec. With TRANSFER_ANY, the codec is known only after the first read. */
enum transfer_codec transfer_unpack_codec(const struct transfer_source *s);
void transfer_unpack_free(struct transfer_source *s); /* NULL is a no-op */

/* A compressor. Level 0 selects the codec's default compression level. */
struct transfer_pack;
struct transfer_pack *transfer_pack_new(enum transfer_codec codec, int level);
/* Compress more bytes, and append any finished output to `out`. */
void transfer_pack_add(struct transfer_pack *p, struct tc_slice bytes, struct tc_buf *out);
/* Finish the stream. The next call to transfer_pack_add starts a new one. */
void transfer_pack_end(struct transfer_pack *p, struct tc_buf *out);
void transfer_pack_free(struct transfer_pack *p);

/* Return the codec's file name suffix: ".gz", ".zst" or "". */
const char *transfer_codec_suffix(enum transfer_codec codec);

#endif
