#include "restore/recovery/restore_parts.h"

#include "base/reader.h"
#include "objstore/walk.h"

#include <inttypes.h>
#include <stdio.h>

#define SESSION_KEY RESTORE_PARTS_PREFIX "session"

enum {
    KEY_BYTES = 64,
};

tc_err restore_session_put(struct objstore *o, const struct restore_session *s) {
    struct tc_buf object = {0};
    TC_TRY(objstore_remove(o, SESSION_KEY));
    TC_TRY(objstore_remove_all(o, RESTORE_PARTS_PREFIX));
    tc_buf_append_u64(&object, s->id);
    tc_buf_append_u64(&object, s->at_ms);
    tc_buf_append_u64(&object, s->part_count);
    const tc_err err = objstore_put(o, SESSION_KEY, tc_buf_slice(&object));
    tc_buf_deinit(&object);
    return err;
}

struct restore_session restore_session_decode(struct tc_slice object) {
    struct tc_reader r = tc_reader(object);
    struct restore_session s;
    s.id = tc_reader_u64(&r);
    s.at_ms = tc_reader_u64(&r);
    s.part_count = tc_reader_u64(&r);
    const bool is_valid = object.len == 3 * sizeof(uint64_t) && s.at_ms != 0 && s.part_count > 1 &&
                          s.part_count <= RESTORE_PARTS_MAX;
    return is_valid ? s : (struct restore_session){0};
}

tc_err restore_session_get(struct objstore *o, struct restore_session *ret_session) {
    struct tc_buf object = {0};
    const tc_err err = objstore_get(o, SESSION_KEY, &object);
    *ret_session = restore_session_decode(tc_buf_slice(&object));
    tc_buf_deinit(&object);
    return err == TC_ENOTFOUND || err == TC_ECORRUPT ? TC_OK : err;
}

void restore_report_append(const struct restore_report_entry *e, struct tc_buf *out) {
    tc_buf_append_u64(out, e->group_id);
    tc_buf_append_u64(out, e->done.items);
    tc_buf_append_u64(out, e->done.bytes);
    tc_buf_append_u64(out, e->done.newest_ms);
    tc_buf_append_varint(out, e->timeline.len);
    tc_buf_append_slice(out, e->timeline);
}

tc_err restore_report_next(struct tc_slice *rest, struct restore_report_entry *ret_entry) {
    struct tc_reader r = tc_reader(*rest);
    struct restore_report_entry e;
    if (rest->len == 0)
        return TC_EEND;
    e.group_id = tc_reader_u64(&r);
    e.done.items = tc_reader_u64(&r);
    e.done.bytes = tc_reader_u64(&r);
    e.done.newest_ms = tc_reader_u64(&r);
    e.timeline = tc_reader_lenbytes(&r);
    if (!tc_reader_ok(&r))
        return TC_ECORRUPT;
    *rest = r.rest;
    *ret_entry = e;
    return TC_OK;
}

static const char *report_key(uint64_t session_id, uint64_t part, char key[KEY_BYTES]) {
    (void)snprintf(key, KEY_BYTES, RESTORE_PARTS_PREFIX "%016" PRIx64 "/%" PRIu64, session_id,
                   part);
    return key;
}

tc_err restore_report_put(struct objstore *o, uint64_t session_id, uint64_t part,
                          struct tc_slice report) {
    char key[KEY_BYTES];
    return objstore_put(o, report_key(session_id, part, key), report);
}

tc_err restore_report_get(struct objstore *o, uint64_t session_id, uint64_t part,
                          struct tc_buf *out) {
    char key[KEY_BYTES];
    return objstore_get(o, report_key(session_id, part, key), out);
}
