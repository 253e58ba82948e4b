/* archive plan: the object that holds the restore plan of one backup.
 *
 *   offset  0  u64  magic "TERCPLN1"
 *           8  u32  version 1
 *          12  u32  codec (0 none, 1 zstd) | u32 zero | u64 bytes as encoded | u64 bytes as stored
 *          36       a packed RestorePlan (proto/restore_plan.proto)
 *              footer as in a segment, magic "NLPC"
 *
 * The functions do no I/O. An encoded plan may take at most ARCHIVE_PLAN_BYTES_MAX bytes.
 */
#ifndef TC_ENGINE_ARCHIVE_PLAN_H
#define TC_ENGINE_ARCHIVE_PLAN_H

#include "base/buf.h"
#include "base/err.h"

enum {
    ARCHIVE_PLAN_BYTES_MAX = 1 << 30,
};

/* Append the object. Errors: TC_ELIMIT */
TC_MUST_USE tc_err archive_plan_encode(struct tc_slice packed, bool compress, struct tc_buf *out);
/* Decode a plan object. `ret_packed` points into `object` or into `scratch`. Errors: TC_ECORRUPT */
TC_MUST_USE tc_err archive_plan_decode(struct tc_slice object, struct tc_buf *scratch,
                                       struct tc_slice *ret_packed);

#endif
