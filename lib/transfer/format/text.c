#include "transfer/format/text.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/utf8.h"
#include "transfer/format/text_private.h"

#include <errno.h>
#include <iconv.h>
#include <stdio.h>
#include <strings.h>

enum {
    PIECE_BYTES = 64 * 1024,
    DOS_END = 0x1a,
    UTF8_CHAR_BYTES_MAX = 4,
};

/* A byte that never occurs in UTF-8. It replaces invalid input, so that the line is rejected. */
#define BROKEN 0xff

void transfer_text_init(struct transfer_text *t, struct transfer_source *from,
                        size_t line_bytes_max) {
    *t = (struct transfer_text){
        .from = from, .line_bytes_max = line_bytes_max ? line_bytes_max : TRANSFER_LINE_BYTES_MAX};
}

void transfer_text_deinit(struct transfer_text *t) {
    tc_buf_deinit(&t->raw);
    tc_buf_deinit(&t->bytes);
    if (t->converter != NULL)
        (void)iconv_close(t->converter);
    tc_buf_deinit(&t->western_line);
    if (t->western_converter != NULL)
        (void)iconv_close(t->western_converter);
    t->converter = t->western_converter = NULL;
}

/* ---- characters */

/* Returns NULL if the encoding is unknown. To iconv, an empty name means the locale's encoding, and
 * a suffix such as //IGNORE drops characters, so neither is accepted. */
static iconv_t open_converter(const char *name) {
    if (name[0] == '\0' || strchr(name, '/'))
        return NULL;
    iconv_t converter = iconv_open("UTF-8", text__iconv_name(name));
    return (intptr_t)converter == -1 ? NULL : converter;
}

bool transfer_encoding_is_known(const char *name) {
    iconv_t converter = open_converter(name);
    if (converter == NULL)
        return false;
    (void)iconv_close(converter);
    return true;
}

void transfer_text_set_encoding(struct transfer_text *t, const char *name, transfer_note *note,
                                void *user) {
    TC_ASSERT(!t->begun);
    t->encoding = name;
    t->note = note;
    t->user = user;
}

/* Append the UTF-8 form of *in to out, and advance *in past what was converted. An empty input
 * flushes a letter that the converter holds back in case an accent follows. Returns 0, or the errno
 * of iconv: EILSEQ at an invalid sequence, EINVAL at an incomplete one, E2BIG to be called again.
 */
static int append_as_utf8(iconv_t converter, struct tc_slice *in, struct tc_buf *out) {
    size_t in_left = in->len, out_left = 3 * in->len + 64, capacity = out_left;
    char *from = in->len ? (char *)(uintptr_t)in->data : NULL;
    char *to = (char *)tc_buf_reserve(out, capacity);
    int error = iconv(converter, &from, &in_left, &to, &out_left) == (size_t)-1 ? errno : 0;
    out->len += capacity - out_left;
    *in = tc_slice_from(*in, in->len - in_left);
    return error;
}

/* Return the length of the longest prefix that is valid UTF-8, and count its multibyte characters.
 */
static size_t utf8_prefix(struct tc_slice s, size_t *ret_multibyte) {
    size_t at = 0;
    *ret_multibyte = 0;
    while (at < s.len) {
        const size_t len = tc_utf8_char(s.data + at, s.data + s.len);
        if (len == 0)
            break;
        *ret_multibyte += len > 1;
        at += len;
    }
    return at;
}

/* Most encodings accept any byte, so naming one for a UTF-8 file would garble it without an error.
 * The first chunk that is not ASCII decides. */
static void warn_if_utf8(struct transfer_text *t) {
    size_t multibyte;
    const size_t left = t->raw.len - utf8_prefix(tc_buf_slice(&t->raw), &multibyte);
    const bool valid = left == 0 || (!t->ended && left < UTF8_CHAR_BYTES_MAX);
    if (valid && multibyte > 0)
        t->note(
            t->user, 0,
            "the file looks like UTF-8; if it is, --encoding garbles its text and must be omitted");
    if (!valid || multibyte > 0)
        t->note = NULL;
}

static size_t code_unit_bytes(const char *encoding) {
    const char *name = text__iconv_name(encoding);
    if (strncasecmp(name, "UTF-16", 6) == 0 || strncasecmp(name, "UCS-2", 5) == 0)
        return 2;
    return strncasecmp(name, "UTF-32", 6) == 0 || strncasecmp(name, "UCS-4", 5) == 0 ? 4 : 1;
}

/* Convert the complete characters in t->raw, and keep an incomplete one for the next piece. */
static void convert_raw(struct transfer_text *t) {
    struct tc_slice rest = tc_buf_slice(&t->raw);
    if (t->note)
        warn_if_utf8(t);
    while (rest.len > 0) {
        int error = append_as_utf8(t->converter, &rest, &t->bytes);
        if (error == 0 || (error == EINVAL && !t->ended))
            break;
        if (error == E2BIG)
            continue;
        const size_t unit = code_unit_bytes(t->encoding);
        tc_buf_append_u8(&t->bytes, BROKEN);
        rest = tc_slice_from(rest, rest.len < unit ? rest.len : unit);
    }
    if (t->ended)
        (void)append_as_utf8(t->converter, &rest, &t->bytes);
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
    struct tc_buf *to = t->converter ? &t->raw : &t->bytes;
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
    if (t->converter)
        convert_raw(t);
    return TC_OK;
}

static tc_err reject_file(struct transfer_text *t, const char *why) {
    (void)snprintf(t->why, sizeof t->why, "%s", why);
    t->failed = TC_ETYPE;
    return TC_ETYPE;
}

/* Prefer the encoding that the file declares to the one that the caller named. */
static void use_unicode(struct transfer_text *t, struct text_unicode found) {
    const char *named = t->encoding ? text__iconv_name(t->encoding) : "";
    if (t->note && t->encoding && strncasecmp(named, found.name, strlen(named)) != 0) {
        char text[128];
        (void)snprintf(
            text, sizeof text,
            "the first bytes show that the file is %s, so --encoding does not apply to it",
            found.name);
        t->note(t->user, 0, text);
    }
    t->note = NULL;
    t->encoding = found.name;
    t->at = found.mark_bytes;
}

static tc_err detect_file_type(struct transfer_text *t) {
    while (t->bytes.len < TEXT_LOOK_BYTES && !t->ended)
        TC_TRY(fill_buffer(t));
    t->begun = true;
    const struct tc_slice s = tc_buf_slice(&t->bytes);
    const char *what = text__describe_foreign_format(s);
    if (what)
        return reject_file(t, what);
    const struct text_unicode found = text__detect_unicode(s);
    if (found.name)
        use_unicode(t, found);
    if (t->encoding == NULL && text__is_binary(s))
        return reject_file(t, "the file is not text; expected CSV, JSON or Ion");
    if (t->encoding == NULL || strcmp(text__iconv_name(t->encoding), "UTF-8") == 0)
        return TC_OK;
    t->converter = open_converter(t->encoding);
    if (t->converter == NULL)
        return reject_file(t, "this system cannot convert the file's encoding; install the C "
                              "library's gconv modules, or save the file as UTF-8");
    tc_buf_append_slice(&t->raw, tc_slice_from(s, t->at));
    t->at = t->bytes.len = 0;
    convert_raw(t);
    return TC_OK;
}

struct tc_slice transfer_text_head(struct transfer_text *t) {
    if (t->failed != TC_OK || (!t->begun && detect_file_type(t) != TC_OK))
        return TC_SLICE_EMPTY;
    for (size_t blanks = 0;;) {
        const struct tc_slice s = tc_slice(t->bytes.data + t->at, t->bytes.len - t->at);
        while (blanks < s.len && s.data[blanks] && strchr(" \t\r\n", s.data[blanks]))
            blanks++;
        if (t->ended || s.len - blanks >= TEXT_LOOK_BYTES)
            return tc_slice(s.data + blanks, s.len - blanks);
        if (blanks > t->line_bytes_max || fill_buffer(t) != TC_OK)
            return TC_SLICE_EMPTY;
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

/* Return how many bytes of a line that is longer than `max` make up whole characters. */
static size_t part_length(const uint8_t *line, size_t max) {
    for (size_t back = 0; back < UTF8_CHAR_BYTES_MAX && back < max; back++)
        if ((line[max - back] & 0xc0) != 0x80)
            return max - back;
    return max;
}

/* Read until a complete line starts at t->at. Of an overlong line, return the first part if
 * split_lines is set, and otherwise discard the contents. */
static tc_err buffer_complete_line(struct transfer_text *t, size_t *ret_len, size_t *ret_end_len,
                                   bool *ret_too_long) {
    const size_t max = t->split_lines && t->line_bytes_max > TRANSFER_PART_BYTES_MAX
                           ? TRANSFER_PART_BYTES_MAX
                           : t->line_bytes_max;
    *ret_too_long = false;
    for (;;) {
        size_t lf = find_byte(t, &t->lf, '\n'), cr = find_byte(t, &t->cr, '\r');
        size_t end = lf < cr ? lf : cr, len = t->bytes.len;
        *ret_too_long |= end - t->at > max;
        if (*ret_too_long && t->split_lines) {
            *ret_len = part_length(t->bytes.data + t->at, max);
            *ret_end_len = 0;
            return TC_OK;
        }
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

/* ISO-2022-JP uses only ASCII bytes, so it would pass as UTF-8. */
static bool is_iso_2022_jp(struct tc_slice line) {
    return tc_slice_has_byte(line, '\33') && tc_slice_contains(line, TC_SLICE_LIT("\33$B"));
}

/* A short line in another encoding can pass as UTF-8 or Windows-1252 by chance. So the first line
 * that is not ASCII is judged together with the complete lines that follow it in the buffer. */
static void survey_encoding(struct transfer_text *t, struct tc_slice line) {
    size_t end = t->bytes.len;
    while (!t->ended && end > t->at && t->bytes.data[end - 1] != '\n')
        end--;
    t->surveyed = true;
    t->foreign = text__is_foreign(tc_slice(line.data, (size_t)(t->bytes.data + end - line.data)));
}

static bool convert_western(struct transfer_text *t, struct transfer_line *line) {
    struct tc_slice rest = line->text;
    if (!t->accept_western || t->encoding || !text__is_western(rest))
        return false;
    if (t->western_converter == NULL)
        t->western_converter = open_converter("CP1252");
    tc_buf_clear(&t->western_line);
    if (!t->western_converter || append_as_utf8(t->western_converter, &rest, &t->western_line) != 0)
        return false;
    line->text = tc_buf_slice(&t->western_line);
    if (t->note)
        t->note(t->user, line->number,
                "reading text that is not UTF-8 as Windows-1252; if it is not Western European, "
                "its letters will be wrong unless you use tercet import --encoding");
    t->note = NULL;
    return true;
}

static tc_err decode_line(struct transfer_text *t, struct transfer_line *whole) {
    const struct tc_slice line = whole->text;
    const bool ascii = text__is_ascii(line);
    size_t multibyte;
    if (!ascii && !t->encoding && !t->surveyed)
        survey_encoding(t, line);
    if (t->encoding == NULL && is_iso_2022_jp(line))
        (void)snprintf(t->why, sizeof t->why,
                       "the line looks like ISO-2022-JP; save the file as UTF-8, or name its "
                       "encoding with tercet import --encoding");
    else if (ascii || (!t->foreign && (tc_utf8_valid(line) || convert_western(t, whole))))
        return TC_OK;
    else if (tc_utf8_valid(line))
        (void)snprintf(t->why, sizeof t->why,
                       "other lines show that the file is not UTF-8; name its encoding with "
                       "tercet import --encoding");
    else if (t->encoding)
        (void)snprintf(t->why, sizeof t->why,
                       "the line is not valid %s; correct it, or check the file's encoding",
                       t->encoding);
    else
        (void)snprintf(
            t->why, sizeof t->why,
            "byte %zu of the line is not UTF-8; save the file as UTF-8, or name its encoding with "
            "tercet import --encoding, such as windows-1252, windows-1251 or shift_jis",
            utf8_prefix(line, &multibyte) + 1);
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
    *ret_line = (struct transfer_line){.text = tc_slice(at, len),
                                       .end = tc_slice(at + len, end_len),
                                       .number = t->lines + 1,
                                       .partial = too_long && t->split_lines};
    t->lines += !ret_line->partial;
    if (!too_long || ret_line->partial)
        return decode_line(t, ret_line);
    (void)snprintf(t->why, sizeof t->why, "the line is longer than %zu bytes", t->line_bytes_max);
    return TC_ELIMIT;
}
