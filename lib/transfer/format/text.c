#include "transfer/format/text.h"

#include "base/assert.h"
#include "base/utf8.h"

#include <errno.h>
#include <iconv.h>
#include <stdio.h>

enum {
    PIECE_BYTES = 64 * 1024,
    DOS_END = 0x1a,
    LOOK_BYTES = 512,
};

/* A byte that never occurs in UTF-8. It replaces invalid UTF-16, so that the line is rejected. */
#define BROKEN 0xff

void transfer_text_init(struct transfer_text *t, struct transfer_source *from,
                        size_t line_bytes_max) {
    *t = (struct transfer_text){
        .from = from, .line_bytes_max = line_bytes_max ? line_bytes_max : TRANSFER_LINE_BYTES_MAX};
}

void transfer_text_deinit(struct transfer_text *t) {
    tc_buf_deinit(&t->raw);
    tc_buf_deinit(&t->bytes);
    tc_buf_deinit(&t->converted);
    if (t->converter != NULL)
        (void)iconv_close(t->converter);
    t->converter = NULL;
}

/* ---- characters */

/* Open the converter unless it is open already. A file needs at most one. */
static tc_err open_converter(struct transfer_text *t, const char *encoding) {
    if (t->converter != NULL)
        return TC_OK;
    iconv_t converter = iconv_open("UTF-8", encoding);
    if ((intptr_t)converter == -1) {
        (void)snprintf(t->why, sizeof t->why,
                       "this system cannot convert %s; install the C library's gconv modules, or "
                       "save the file as UTF-8",
                       encoding);
        t->failed = TC_ETYPE;
        return TC_ETYPE;
    }
    t->converter = converter;
    return TC_OK;
}

/* Append the UTF-8 form of *in to out, and advance *in past what was converted. Returns 0, or the
 * errno of iconv: EILSEQ at an invalid sequence, EINVAL at an incomplete one. */
static int append_as_utf8(iconv_t converter, struct tc_slice *in, struct tc_buf *out) {
    /* No byte of these encodings takes more than three bytes in UTF-8. */
    size_t in_left = in->len, out_left = 3 * in->len + 1, capacity = out_left;
    char *from = (char *)(uintptr_t)in->data, *to = (char *)tc_buf_reserve(out, capacity);
    int error = iconv(converter, &from, &in_left, &to, &out_left) == (size_t)-1 ? errno : 0;
    out->len += capacity - out_left;
    *in = tc_slice_from(*in, in->len - in_left);
    return error;
}

/* Return true if the line has multibyte UTF-8 characters, which rules out Windows-1252. *ret_at is
 * the first byte that is not UTF-8. */
static bool has_multibyte_utf8(struct tc_slice line, size_t *ret_at) {
    bool mixed = false;
    *ret_at = line.len;
    for (size_t i = 0; i < line.len;) {
        size_t len = tc_utf8_char(line.data + i, line.data + line.len);
        if (len == 0 && i < *ret_at)
            *ret_at = i;
        mixed |= len > 1;
        i += len > 0 ? len : 1;
    }
    return mixed;
}

/* Convert the complete characters in t->raw, and keep an incomplete one for the next piece. */
static void from_utf16(struct transfer_text *t) {
    struct tc_slice rest = tc_buf_slice(&t->raw);
    while (rest.len > 0) {
        int error = append_as_utf8(t->converter, &rest, &t->bytes);
        if (error == 0 || (error == EINVAL && !t->ended))
            break;
        tc_buf_append_u8(&t->bytes, BROKEN);
        rest = tc_slice_from(rest, rest.len < 2 ? rest.len : 2);
    }
    if (rest.len > 0) {
        TC_ASSERT(rest.data != NULL && rest.len <= t->raw.len);
        memmove(t->raw.data, rest.data, rest.len);
    }
    t->raw.len = rest.len;
}

/* ---- buffering */

static void compact_buffer(struct transfer_text *t) {
    if (t->at == 0)
        return;
    t->bytes.len -= t->at;
    if (t->bytes.len > 0)
        memmove(t->bytes.data, t->bytes.data + t->at, t->bytes.len);
    t->lf = t->lf > t->at ? t->lf - t->at : 0;
    t->cr = t->cr > t->at ? t->cr - t->at : 0;
    t->at = 0;
}

/* Append one more chunk of the source to the buffer, or set t->ended. */
static tc_err fill_buffer(struct transfer_text *t) {
    struct tc_buf *to = t->encoding == TRANSFER_UTF8 ? &t->bytes : &t->raw;
    size_t len = 0;
    compact_buffer(t);
    tc_err err = transfer_source_read(t->from, tc_buf_reserve(to, PIECE_BYTES), PIECE_BYTES, &len);
    if (err != TC_OK) {
        (void)snprintf(t->why, sizeof t->why, "%s", transfer_source_why(t->from, err));
        /* To our caller these two errors mean one bad line, but a source error is fatal. */
        t->failed = err == TC_EINVAL || err == TC_ELIMIT ? TC_ETYPE : err;
        return t->failed;
    }
    to->len += len;
    t->ended = len == 0;
    if (t->encoding != TRANSFER_UTF8)
        from_utf16(t);
    return TC_OK;
}

static tc_err reject_file(struct transfer_text *t, const char *why) {
    (void)snprintf(t->why, sizeof t->why, "%s", why);
    t->failed = TC_ETYPE;
    return TC_ETYPE;
}

/* Detect the encoding. Data files start with ASCII, so UTF-16 without a byte-order mark can be
 * recognized by its zero bytes. */
static enum transfer_encoding detect_encoding(struct tc_slice s, size_t *ret_mark_bytes) {
    *ret_mark_bytes = 0;
    if (tc_slice_has_prefix(s, TC_SLICE_LIT("\xef\xbb\xbf"))) {
        *ret_mark_bytes = 3;
        return TRANSFER_UTF8;
    }
    const bool le = tc_slice_has_prefix(s, TC_SLICE_LIT("\xff\xfe"));
    if (le || tc_slice_has_prefix(s, TC_SLICE_LIT("\xfe\xff"))) {
        *ret_mark_bytes = 2;
        return le ? TRANSFER_UTF16LE : TRANSFER_UTF16BE;
    }
    if (s.len >= 4 && s.data[0] && !s.data[1] && s.data[2] && !s.data[3])
        return TRANSFER_UTF16LE;
    if (s.len >= 4 && !s.data[0] && s.data[1] && !s.data[2] && s.data[3])
        return TRANSFER_UTF16BE;
    return TRANSFER_UTF8;
}

/* Recognize executables, images and other binary files by their share of control characters. */
static bool is_binary(struct tc_slice s) {
    size_t controls = 0, len = s.len < LOOK_BYTES ? s.len : LOOK_BYTES;
    for (size_t i = 0; i < len; i++)
        controls += s.data[i] < ' ' && !(s.data[i] >= '\t' && s.data[i] <= '\r');
    return controls > 4 && controls * 8 > len;
}

#define NO_ION "the file is Amazon Ion, which is not supported; export as DYNAMODB_JSON"

/* Recognize by their magic numbers the formats that users mistake for importable text. Returns an
 * error message, or NULL if the file may be text. */
static const char *describe_foreign_format(struct tc_slice s) {
    const struct {
        struct tc_slice head;
        const char *what;
    } FORMATS[] = {
        {TC_SLICE_LIT("PK\x03\x04"),
         "the file is a zip archive or a workbook (.xlsx, .ods); extract it or save it as CSV"},
        {TC_SLICE_LIT("\xd0\xcf\x11\xe0\xa1\xb1\x1a\xe1"),
         "the file is a legacy Excel workbook (.xls); save it as CSV"},
        {TC_SLICE_LIT("\xe0\x01\x00\xea"), NO_ION},
        {TC_SLICE_LIT("$ion_1_0"), NO_ION},
        {TC_SLICE_LIT("\xff\xfe\x00\x00"), "the file is UTF-32; save it as UTF-8"},
        {TC_SLICE_LIT("\x1f\x8b"), "the file is compressed with gzip, which the import did not "
                                   "expect; specify GZIP compression or decompress the file"},
        {TC_SLICE_LIT("\x28\xb5\x2f\xfd"),
         "the file is compressed with zstd, which the import did not expect; specify ZSTD "
         "compression or decompress the file"},
        {TC_SLICE_LIT("BZh91AY&SY"),
         "the file is compressed with bzip2, which is not supported; use gzip or zstd"},
        {TC_SLICE_LIT("\xfd"
                      "7zXZ"),
         "the file is compressed with xz, which is not supported; use gzip or zstd"},
        {TC_SLICE_LIT("PAR1\x15"), "the file is Parquet, which is not supported; save it as CSV"},
    };
    for (size_t i = 0; i < sizeof FORMATS / sizeof *FORMATS; i++)
        if (tc_slice_has_prefix(s, FORMATS[i].head))
            return FORMATS[i].what;
    return NULL;
}

static tc_err detect_file_type(struct transfer_text *t) {
    while (t->bytes.len < LOOK_BYTES && !t->ended)
        TC_TRY(fill_buffer(t));
    t->begun = true;
    struct tc_slice s = tc_buf_slice(&t->bytes);
    const char *what = describe_foreign_format(s);
    if (what)
        return reject_file(t, what);
    size_t mark;
    t->encoding = detect_encoding(s, &mark);
    t->at = mark;
    if (t->encoding == TRANSFER_UTF8)
        return is_binary(s) ? reject_file(t, "the file is not text; expected CSV or DynamoDB JSON")
                            : TC_OK;
    TC_TRY(open_converter(t, t->encoding == TRANSFER_UTF16LE ? "UTF-16LE" : "UTF-16BE"));
    tc_buf_append_slice(&t->raw, tc_slice_from(s, mark));
    t->at = t->bytes.len = 0;
    from_utf16(t);
    return TC_OK;
}

uint8_t transfer_text_peek(struct transfer_text *t) {
    if (t->failed != TC_OK || (!t->begun && detect_file_type(t) != TC_OK))
        return 0;
    for (size_t i = t->at;; i++) {
        while (i == t->bytes.len) {
            if (t->ended || i - t->at > t->line_bytes_max)
                return 0;
            i -= t->at; /* fill_buffer moves the unread bytes to the front */
            if (fill_buffer(t) != TC_OK)
                return 0;
        }
        if (!strchr(" \t\r\n", t->bytes.data[i]) || t->bytes.data[i] == 0)
            return t->bytes.data[i];
    }
}

/* ---- lines */

/* Return the offset of the next c at or after t->at, or the buffer's length if there is none.
 * *found caches how far the buffer has been searched. */
static size_t find_byte(const struct transfer_text *t, size_t *found, uint8_t c) {
    size_t from = *found > t->at ? *found : t->at;
    const uint8_t *hit = NULL;
    if (from < t->bytes.len)
        hit = memchr(t->bytes.data + from, c, t->bytes.len - from);
    *found = hit ? (size_t)(hit - t->bytes.data) : t->bytes.len;
    return *found;
}

/* Read until a complete line starts at t->at. The contents of an overlong line are discarded. */
static tc_err buffer_complete_line(struct transfer_text *t, size_t *ret_len, size_t *ret_end_len,
                                   bool *ret_too_long) {
    *ret_too_long = false;
    for (;;) {
        size_t lf = find_byte(t, &t->lf, '\n'), cr = find_byte(t, &t->cr, '\r');
        size_t end = lf < cr ? lf : cr, len = t->bytes.len;
        *ret_too_long |= end - t->at > t->line_bytes_max;
        /* A CR at the end of the buffer may be the first half of a CRLF. */
        if (end < len && (end == lf || end + 1 < len || t->ended)) {
            *ret_len = end - t->at;
            *ret_end_len = end == cr && end + 1 == lf && lf < len ? 2 : 1;
            return TC_OK;
        }
        if (t->ended) {
            *ret_len = len - t->at;
            *ret_end_len = 0;
            return *ret_len > 0 || *ret_too_long ? TC_OK : TC_EEND;
        }
        if (*ret_too_long)
            t->at = end;
        TC_TRY(fill_buffer(t));
    }
}

static tc_err as_utf8(struct transfer_text *t, struct transfer_line *line) {
    size_t at;
    if (tc_utf8_valid(line->text))
        return TC_OK;
    if (!has_multibyte_utf8(line->text, &at) && t->encoding == TRANSFER_UTF8) {
        struct tc_slice rest = line->text;
        TC_TRY(open_converter(t, "CP1252"));
        tc_buf_clear(&t->converted);
        if (append_as_utf8(t->converter, &rest, &t->converted) == 0) {
            t->windows_lines++;
            if (t->windows_first == 0)
                t->windows_first = line->number;
            line->text = tc_buf_slice(&t->converted);
            return TC_OK;
        }
    }
    (void)snprintf(t->why, sizeof t->why,
                   "byte %zu of the line is not %s; correct it or save the file as UTF-8", at + 1,
                   t->encoding == TRANSFER_UTF8 ? "UTF-8" : "UTF-16");
    return TC_EINVAL;
}

tc_err transfer_text_next(struct transfer_text *t, struct transfer_line *ret_line) {
    size_t len, end_len;
    bool too_long;
    if (t->failed != TC_OK)
        return t->failed;
    if (!t->begun)
        TC_TRY(detect_file_type(t));
    TC_TRY(buffer_complete_line(t, &len, &end_len, &too_long));
    const uint8_t *at = t->bytes.data + t->at;
    t->at += len + end_len;
    if (len == 1 && end_len == 0 && *at == DOS_END && !too_long)
        return TC_EEND;
    *ret_line = (struct transfer_line){
        .text = tc_slice(at, len), .end = tc_slice(at + len, end_len), .number = ++t->lines};
    if (!too_long)
        return as_utf8(t, ret_line);
    (void)snprintf(t->why, sizeof t->why, "the line is longer than %zu bytes", t->line_bytes_max);
    return TC_ELIMIT;
}
