#include "transfer/format/objects.h"

void transfer_objects_deinit(struct transfer_objects *o) {
    tc_buf_deinit(&o->line);
    tc_buf_deinit(&o->object);
}

static struct tc_slice trim_blanks(struct tc_slice s) {
    if (s.data == NULL)
        return s;
    while (s.len > 0 && (s.data[0] == ' ' || s.data[0] == '\t'))
        s = tc_slice_from(s, 1);
    while (s.len > 0 && (s.data[s.len - 1] == ' ' || s.data[s.len - 1] == '\t'))
        s.len--;
    return s;
}

/* Read the next line that is not blank. */
static tc_err next_line(struct transfer_objects *o, struct transfer_line *line) {
    do {
        o->why = o->text->why;
        TC_TRY(transfer_text_next(o->text, line));
    } while (trim_blanks(line->text).len == 0);
    return TC_OK;
}

/* ---- documents */

static void buffer_line(struct transfer_objects *o, const struct transfer_line *line) {
    tc_buf_clear(&o->line);
    tc_buf_append_slice(&o->line, line->text);
    tc_buf_append_u8(&o->line, '\n');
    o->at = 0;
    o->number = line->number;
}

/* Update the bracket and string state for one byte. Returns true if the byte ends an object. */
static bool scan_byte(struct transfer_objects *o, uint8_t c) {
    if (o->escaped) {
        o->escaped = false;
    } else if (o->quoted) {
        o->escaped = c == '\\';
        o->quoted = c != '"';
    } else if (c == '"') {
        o->quoted = true;
    } else if (c == '{' || c == '[') {
        o->depth++;
    } else if (c == '}' || c == ']') {
        o->depth--;
    }
    return o->depth == 0;
}

/* Return true if the array that starts here is the value of "Items". It cannot be an attribute
 * named Items, because an attribute's value is never a bare array. */
static bool begins_items(const struct transfer_objects *o) {
    struct tc_slice s = tc_buf_slice(&o->object);
    for (int part = 0; part < 2; part++) {
        while (s.len > 0 && strchr(" \t\n", s.data[s.len - 1]) && s.data[s.len - 1])
            s.len--;
        if (part == 0 && (s.len == 0 || s.data[--s.len] != ':'))
            return false;
    }
    const struct tc_slice name = TC_SLICE_LIT("\"Items\"");
    return s.len > name.len && tc_slice_eq(tc_slice_from(s, s.len - name.len), name);
}

static void begin_object(struct transfer_objects *o) {
    tc_buf_clear(&o->object);
    o->depth = 0;
    o->quoted = o->escaped = o->skipping = o->too_long = false;
}

/* Scan the rest of the line. Returns TC_OK when an object is complete, or TC_EBUSY if another line
 * is needed. */
static tc_err scan_line(struct transfer_objects *o, uint64_t *ret_line) {
    while (o->at < o->line.len) {
        const uint8_t c = o->line.data[o->at++];
        if (o->depth == 0) {
            if (c == ']' && o->in_items) { /* skip the rest, such as ,"Count":3} */
                begin_object(o);
                o->depth = 1;
                o->skipping = true;
                o->in_items = false;
            }
            if (strchr(" \t\n,[]", c) && c != 0)
                continue;
            if (c != '{') {
                o->at = o->line.len;
                *ret_line = o->number;
                o->why = "the line is not a JSON object; expected one {\"Item\":{...}} per line";
                return TC_EINVAL;
            }
            begin_object(o);
            *ret_line = o->number;
        }
        if (c == '[' && o->depth == 1 && !o->quoted && !o->skipping && begins_items(o)) {
            begin_object(o);
            o->in_items = true;
            continue;
        }
        o->too_long |= !o->skipping && o->object.len >= o->text->line_bytes_max;
        if (!o->skipping && !o->too_long)
            tc_buf_append_u8(&o->object, c);
        if (!scan_byte(o, c))
            continue;
        if (!o->skipping)
            return TC_OK;
    }
    return TC_EBUSY;
}

static tc_err reject_unclosed_object(struct transfer_objects *o) {
    begin_object(o);
    o->why =
        "the JSON object that starts on this line is never closed; check whether it was truncated";
    return TC_EINVAL;
}

static tc_err next_of_document(struct transfer_objects *o, struct tc_slice *ret,
                               uint64_t *ret_line) {
    for (;;) {
        struct transfer_line line = {0};
        tc_err err = scan_line(o, ret_line);
        if (err == TC_OK && o->too_long) {
            o->why = "the JSON object that starts on this line is too long to be an item";
            return TC_ELIMIT;
        }
        if (err == TC_OK)
            *ret = tc_buf_slice(&o->object);
        if (err != TC_EBUSY)
            return err;
        const bool open = o->depth > 0 && !o->skipping;
        err = next_line(o, &line);
        if (err == TC_EEND && open)
            return reject_unclosed_object(o);
        if (err != TC_OK) {
            *ret_line = line.number;
            begin_object(o);
            return err;
        }
        buffer_line(o, &line);
        /* Multi-line JSON indents an object's contents. A '{' in the first column therefore starts
         * a new object, and the open one was truncated. */
        if (open && line.text.data[0] == '{') {
            o->again = true;
            return reject_unclosed_object(o);
        }
    }
}

/* ---- detecting the mode */

/* Return true if the buffered line is exactly one object rather than the start of a document. */
static bool is_single_object(struct transfer_objects *o) {
    uint64_t line;
    const struct tc_slice text = trim_blanks(tc_slice(o->line.data, o->line.len - 1));
    const bool whole =
        text.data[0] == '{' && scan_line(o, &line) == TC_OK && !o->in_items &&
        trim_blanks(tc_slice(o->line.data + o->at, o->line.len - o->at - 1)).len == 0;
    o->at = 0;
    o->in_items = false;
    begin_object(o);
    return whole;
}

/* Quick check for a '}' followed by a '{'. Within one object, that can occur only in a string. */
static bool may_be_several(struct tc_slice text) {
    const uint8_t *end = text.data + text.len, *at = text.data;
    while (at < end && (at = memchr(at, '}', (size_t)(end - at))) != NULL) {
        at++;
        while (at < end && (*at == ' ' || *at == '\t'))
            at++;
        if (at < end && *at == '{')
            return true;
    }
    return false;
}

/* Return true if the line consists of several complete objects. The line is then buffered. */
static bool holds_several(struct transfer_objects *o, const struct transfer_line *line) {
    uint64_t number;
    tc_err err;
    if (!may_be_several(line->text))
        return false;
    buffer_line(o, line);
    do
        err = scan_line(o, &number);
    while (err == TC_OK && !o->in_items);
    o->several = err == TC_EBUSY && o->depth == 0;
    o->in_items = false;
    o->at = 0;
    begin_object(o);
    return o->several;
}

/* Returns TC_EEND when the line has no more objects. */
static tc_err next_of_several(struct transfer_objects *o, struct tc_slice *ret,
                              uint64_t *ret_line) {
    o->several = scan_line(o, ret_line) == TC_OK;
    *ret = tc_buf_slice(&o->object);
    return o->several ? TC_OK : TC_EEND;
}

static tc_err next_of_lines(struct transfer_objects *o, struct tc_slice *ret, uint64_t *ret_line) {
    struct transfer_line line = {0};
    if (o->several && next_of_several(o, ret, ret_line) == TC_OK)
        return TC_OK;
    tc_err err = next_line(o, &line);
    *ret_line = line.number;
    *ret = line.text;
    return err == TC_OK && holds_several(o, &line) ? next_of_several(o, ret, ret_line) : err;
}

tc_err transfer_objects_next(struct transfer_objects *o, struct tc_slice *ret_object,
                             uint64_t *ret_line) {
    struct transfer_line line = {0};
    if (o->mode == OBJECTS_LINES)
        return next_of_lines(o, ret_object, ret_line);
    if (o->mode == OBJECTS_DOCUMENT && !o->again)
        return next_of_document(o, ret_object, ret_line);
    if (!o->again) {
        tc_err err = next_line(o, &line);
        *ret_line = line.number;
        *ret_object = line.text;
        if (err != TC_OK)
            return err;
        buffer_line(o, &line);
    }
    o->again = false;
    o->mode = is_single_object(o) ? OBJECTS_LINES : OBJECTS_DOCUMENT;
    if (o->mode == OBJECTS_DOCUMENT)
        return next_of_document(o, ret_object, ret_line);
    *ret_line = o->number;
    *ret_object = tc_slice(o->line.data, o->line.len - 1);
    return TC_OK;
}
