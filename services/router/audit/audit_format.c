#include "router/audit/audit_private.h"

#include "base/utf8.h"
#include "core/json/json.h"

#include <ctype.h>
#include <inttypes.h>
#include <time.h>

enum {
    KEY_ID_CHARS_MAX = 20,
    KEY_ID_SHOWN_CHARS = 4,
};

const char *audit__kind_name(enum audit_kind kind) {
    static const char *const names[AUDIT_KIND_COUNT] = {
        [AUDIT_CHANGE] = "change",
        [AUDIT_SESSION] = "session",
        [AUDIT_READ] = "read",
        [AUDIT_DENIAL] = "denial",
        [AUDIT_AUTHENTICATION] = "authentication",
    };
    return names[kind];
}

/* Return true for the C0 and C1 control characters, which terminals interpret. */
static bool is_control(const uint8_t *c) {
    return c[0] < ' ' || c[0] == 0x7f || (c[0] == 0xc2 && c[1] < 0xa0);
}

/* Clients choose most values, so invalid UTF-8 and control characters become question marks. */
static void put_field(struct tc_buf *out, const char *name, struct tc_slice value) {
    uint8_t text[AUDIT_FIELD_BYTES_MAX];
    size_t len = value.len < sizeof text ? value.len : sizeof text;
    if (len == 0)
        return;
    memcpy(text, value.data, len);
    for (size_t at = 0; at < len;) {
        size_t width = tc_utf8_char(text + at, text + len);
        if (width == 0 || is_control(text + at))
            text[at++] = '?';
        else
            at += width;
    }
    json_add_string(out, name, tc_slice(text, len));
}

static void put_text(struct tc_buf *out, const char *name, const char *value) {
    if (value)
        put_field(out, name, tc_slice_str(value));
}

/* A client that has swapped its key id and its secret sends the secret as the id. An unverified id
 * is therefore cut short unless it has the form of those that IAM issues. */
static struct tc_slice shown_key_id(const struct audit_record *r) {
    struct tc_slice id = r->key_id;
    bool is_plausible = id.len <= KEY_ID_CHARS_MAX;
    for (size_t i = 0; is_plausible && i < id.len; i++)
        is_plausible = isupper(id.data[i]) || isdigit(id.data[i]);
    if (r->kind == AUDIT_AUTHENTICATION && !is_plausible && id.len > KEY_ID_SHOWN_CHARS)
        id.len = KEY_ID_SHOWN_CHARS;
    return id;
}

static void begin_line(struct tc_buf *out, const char *kind, const char *node, uint64_t wall_ms) {
    time_t seconds = (time_t)(wall_ms / 1000);
    struct tm tm = {0};
    char date[32] = "";
    (void)gmtime_r(&seconds, &tm);
    (void)strftime(date, sizeof date, "%Y-%m-%dT%H:%M:%S", &tm);
    tc_buf_printf(out, "{\"audit\":\"%s\",\"ts\":\"%s.%03uZ\"", kind, date,
                  (unsigned)(wall_ms % 1000));
    put_text(out, "node", node);
}

void audit__format(struct tc_buf *out, const char *node, uint64_t wall_ms,
                   const struct audit_record *r) {
    begin_line(out, audit__kind_name(r->kind), node, wall_ms);
    put_text(out, "service", r->service);
    put_field(out, "operation", r->operation);
    put_field(out, "principal", r->principal);
    put_field(out, "key_id", shown_key_id(r));
    put_field(out, "resource", r->resource);
    put_field(out, "target", r->target);
    put_field(out, "action", r->action);
    put_field(out, "reason", r->reason);
    put_text(out, "error", r->error);
    put_text(out, "request_id", r->request_id);
    put_text(out, "source_ip", r->peer.address);
    tc_buf_printf(out, ",\"tls\":%s}\n", r->peer.is_secure ? "true" : "false");
}

void audit__format_loss(struct tc_buf *out, const char *node, uint64_t wall_ms,
                        enum audit_kind kind, uint64_t count) {
    begin_line(out, "loss", node, wall_ms);
    put_text(out, "kind", audit__kind_name(kind));
    tc_buf_printf(out, ",\"count\":%" PRIu64 "}\n", count);
}
