#include "restore_intake.h"

#include "engine/intake/intake.h"
#include "restore/recovery/restore_timeline.h"

tc_err restore_timeline_archive(struct tc_slice object, struct intake *in, struct tc_buf *why) {
    struct tc_buf scratch = {0};
    struct intake_offer o = {.node = TC_SLICE_LIT("tercet restore"),
                             .replica_id = RESTORE_TIMELINE_REPLICA_ID};
    struct intake_reply reply = {0};
    struct archive_entry first;
    tc_err err = archive_segment_decode(object, &scratch, &o.segment);
    struct tc_slice entries = o.segment.entries;
    if (err == TC_OK && archive_entry_next(&entries, &first)) {
        o.forced_index = first.index;
        o.forced_chain = first.chain;
        err = intake_handle_offer(in, &o, &reply);
        if (err != TC_OK)
            tc_buf_append_str(why, intake_error_text(in, err));
    }
    if (err == TC_OK &&
        (reply.archived != o.segment.last || reply.archived_chain != o.segment.chain_after)) {
        tc_buf_append_str(why, reply.problem[0] ? reply.problem
                                                : "the archive continues with different entries");
        err = TC_ECORRUPT;
    }
    tc_buf_deinit(&scratch);
    return err;
}
