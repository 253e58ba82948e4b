#include "iam/reply.h"

#include "base/assert.h"
#include "base/utf8.h"
#include "iam/form.h"
#include "iam/iam_private.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <time.h>

enum {
    MESSAGE_BYTES_MAX = 4096,
    SERVER_ERROR_STATUS_MIN = 500,
};

static const struct {
    const char *code;
    unsigned status;
} errors[] = {[IAM_OK] = {NULL, 200},
#define X(constant, code, status) [constant] = {code, status},
              IAM_ERRORS(X)
#undef X
};

static const char *const namespaces[] = {
    [IAM_SERVICE_IAM] = "https://iam.amazonaws.com/doc/" IAM_API_VERSION "/",
    [IAM_SERVICE_STS] = "https://sts.amazonaws.com/doc/" IAM_STS_API_VERSION "/",
};

const char *iam_error_code(enum iam_error error) {
    return errors[error].code;
}

unsigned iam_error_status(enum iam_error error) {
    return errors[error].status;
}

void iam_reply_deinit(struct iam_reply *r) {
    tc_buf_deinit(&r->text);
}

bool iam_reply_fail(struct iam_reply *r, enum iam_error error, const char *fmt, ...) {
    char message[MESSAGE_BYTES_MAX];
    va_list args;
    va_start(args, fmt);
    (void)vsnprintf(message, sizeof message, fmt, args);
    va_end(args);
    r->error = error;
    tc_buf_clear(&r->text);
    tc_buf_append_str(&r->text, message);
    return false;
}

/* XML 1.0 has no form, not even an escape, for most control characters, U+FFFE and U+FFFF. */
static bool is_xml_char(const uint8_t *at, size_t len) {
    if (len == 1)
        return *at >= ' ' || *at == '\t' || *at == '\n' || *at == '\r';
    return len > 0 && !(at[0] == 0xEF && at[1] == 0xBF && at[2] >= 0xBE);
}

static void append_escaped(struct tc_buf *out, struct tc_slice text) {
    while (text.len > 0) {
        const uint8_t *at = text.data;
        TC_ASSERT(at != NULL);
        size_t len = tc_utf8_char(at, tc_slice_end(text));
        if (!is_xml_char(at, len))
            tc_buf_append_str(out, "\uFFFD");
        else if (*at == '<')
            tc_buf_append_str(out, "&lt;");
        else if (*at == '>')
            tc_buf_append_str(out, "&gt;");
        else if (*at == '&')
            tc_buf_append_str(out, "&amp;");
        else if (*at == '\r') /* parsers would turn it into a line feed */
            tc_buf_append_str(out, "&#xD;");
        else
            tc_buf_append(out, at, len);
        text = tc_slice_from(text, len ? len : 1);
    }
}

void iam_reply_open(struct iam_reply *r, const char *name) {
    tc_buf_printf(&r->text, "<%s>", name);
}

void iam_reply_close(struct iam_reply *r, const char *name) {
    tc_buf_printf(&r->text, "</%s>", name);
}

void iam_reply_slice(struct iam_reply *r, const char *name, struct tc_slice text) {
    iam_reply_open(r, name);
    append_escaped(&r->text, text);
    iam_reply_close(r, name);
}

void iam_reply_text(struct iam_reply *r, const char *name, const char *text) {
    iam_reply_slice(r, name, tc_slice_str(text));
}

void iam_reply_number(struct iam_reply *r, const char *name, uint64_t number) {
    tc_buf_printf(&r->text, "<%s>%" PRIu64 "</%s>", name, number, name);
}

void iam_reply_bool(struct iam_reply *r, const char *name, bool value) {
    iam_reply_text(r, name, value ? "true" : "false");
}

void iam_reply_time(struct iam_reply *r, const char *name, uint64_t unix_ms) {
    char text[IAM__TIME_BYTES];
    iam_reply_slice(r, name, iam__time_text(unix_ms, text));
}

struct tc_slice iam__time_text(uint64_t unix_ms, char ret_text[IAM__TIME_BYTES]) {
    time_t seconds = (time_t)(unix_ms / 1000);
    struct tm tm = {0};
    (void)gmtime_r(&seconds, &tm);
    return tc_slice(ret_text, strftime(ret_text, IAM__TIME_BYTES, "%Y-%m-%dT%H:%M:%SZ", &tm));
}

void iam_reply_document(struct iam_reply *r, const char *name, const char *document) {
    iam_reply_open(r, name);
    form_encode(&r->text, tc_slice_str(document));
    iam_reply_close(r, name);
}

void iam_reply_write(const struct iam_reply *r, enum iam_service service, const char *action,
                     const char *request_id, struct tc_buf *out) {
    if (r->error == IAM_OK) {
        tc_buf_printf(out, "<%sResponse xmlns=\"%s\"><%sResult>", action, namespaces[service],
                      action);
        tc_buf_append_slice(out, tc_buf_slice(&r->text));
        tc_buf_printf(out,
                      "</%sResult><ResponseMetadata><RequestId>%s</RequestId></ResponseMetadata>"
                      "</%sResponse>\n",
                      action, request_id, action);
        return;
    }
    tc_buf_printf(out, "<ErrorResponse xmlns=\"%s\"><Error><Type>%s</Type><Code>%s</Code><Message>",
                  namespaces[service],
                  errors[r->error].status < SERVER_ERROR_STATUS_MIN ? "Sender" : "Receiver",
                  errors[r->error].code);
    append_escaped(out, tc_buf_slice(&r->text));
    tc_buf_printf(out, "</Message></Error><RequestId>%s</RequestId></ErrorResponse>\n", request_id);
}
