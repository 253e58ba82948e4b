#include "engine/archive/plan.h"

#include "engine/archive/pack.h"

#define PLAN_HEADER TC_SLICE_LIT("TERCPLN1")

enum {
    PLAN_VERSION = 1,
    PLAN_FOOTER = 0x43504c4e, /* "NLPC" */
};

tc_err archive_plan_encode(struct tc_slice packed, bool compress, struct tc_buf *out) {
    size_t from = out->len;
    if (packed.len > ARCHIVE_PLAN_BYTES_MAX)
        return TC_ELIMIT;
    tc_buf_append_slice(out, PLAN_HEADER);
    tc_buf_append_u32(out, PLAN_VERSION);
    archive__append_packed(out, packed, compress);
    archive__append_footer(out, from, PLAN_FOOTER);
    return TC_OK;
}

tc_err archive_plan_decode(struct tc_slice object, struct tc_buf *scratch,
                           struct tc_slice *ret_packed) {
    struct tc_slice content;
    TC_TRY(archive__check_footer(object, PLAN_FOOTER, &content));
    struct tc_reader r = tc_reader(content);
    if (!tc_slice_eq(tc_reader_bytes(&r, PLAN_HEADER.len), PLAN_HEADER) ||
        tc_reader_u32(&r) != PLAN_VERSION)
        return TC_ECORRUPT;
    tc_err err = archive__read_packed(&r, ARCHIVE_PLAN_BYTES_MAX, scratch, ret_packed);
    return err == TC_OK ? TC_OK : TC_ECORRUPT;
}
