#include "objstore/s3_xml.h"

#include "base/reader.h"

#include <expat.h>
#include <stdio.h>
#include <string.h>

struct search {
    const char *name;
    size_t count;
    char text[S3_TOKEN_BYTES_MAX + 1];
};

/* Parser state for one document, including the text and depth of the open element. */
struct document {
    XML_Parser parser;
    int depth;
    bool in_contents;
    bool stopped; /* parsing failed; *why is set unless why is NULL */
    char *why;
    char text[S3_TOKEN_BYTES_MAX + 1];
    size_t len;
    struct s3_error *error; /* exactly one of error, search and page is set */
    struct search *search;
    struct s3_page *page;
    const char *prefix;
    /* For a page only: */
    bool knows_truncated;
    bool has_key;
    bool has_size;
    uint64_t size;
    uint64_t declared_count;
    char key[S3_TOKEN_BYTES_MAX + 1];
    char etag[S3_TEXT_BYTES];
    char last[S3_TOKEN_BYTES_MAX + 1];
};

static void stop_parsing(struct document *d, const char *why) {
    if (d->why && !d->stopped)
        (void)snprintf(d->why, S3_TEXT_BYTES, "%s", why);
    d->stopped = true;
    (void)XML_StopParser(d->parser, XML_FALSE);
}

static bool parse_number(const char *text, uint64_t *ret) {
    uint64_t n = 0;
    for (const char *c = text; *c; c++) {
        if (*c < '0' || *c > '9' || n > UINT64_MAX / 10 - 10)
            return false;
        n = n * 10 + (uint64_t)(*c - '0');
    }
    *ret = n;
    return *text != 0;
}

static void on_begin(void *user, const char *name, const char **attributes) {
    (void)attributes;
    struct document *d = user;
    const char *root = d->page ? "ListBucketResult" : "Error";
    d->len = 0;
    if (++d->depth == 1 && !d->search && strcmp(name, root) != 0)
        stop_parsing(d, "the response is not a bucket listing");
    if (d->depth == 2 && strcmp(name, "Contents") == 0) {
        d->in_contents = true;
        d->has_key = d->has_size = false;
        d->etag[0] = 0;
    }
}

static void on_text(void *user, const char *text, int len) {
    struct document *d = user;
    if ((size_t)len > sizeof d->text - 1 - d->len) {
        stop_parsing(d, "the response has an overlong text element");
        return;
    }
    memcpy(d->text + d->len, text, (size_t)len);
    d->len += (size_t)len;
}

static void on_doctype(void *user, const char *name, const char *system, const char *public,
                       int internal) {
    (void)name, (void)system, (void)public, (void)internal;
    stop_parsing(user, "the response has a DOCTYPE");
}

/* ---- an error */

/* Copy the text as a single line, and truncate it at a UTF-8 character boundary. */
static void copy_one_line(char *to, size_t cap, const char *text) {
    size_t len = strlen(text) < cap ? strlen(text) : cap - 1;
    while (len > 0 && ((unsigned char)text[len] & 0xc0) == 0x80)
        len--;
    for (size_t i = 0; i < len; i++)
        to[i] = (unsigned char)text[i] < ' ' ? ' ' : text[i];
    to[len] = 0;
}

static void set_error_field(struct s3_error *e, const char *name, const char *text) {
    if (strcmp(name, "Code") == 0)
        copy_one_line(e->code, sizeof e->code, text);
    else if (strcmp(name, "Message") == 0)
        copy_one_line(e->message, sizeof e->message, text);
    else if (strcmp(name, "Region") == 0)
        copy_one_line(e->region, sizeof e->region, text);
    else if (strcmp(name, "Endpoint") == 0)
        copy_one_line(e->endpoint, sizeof e->endpoint, text);
}

/* ---- a page */

static void finish_object(struct document *d) {
    d->in_contents = false;
    if (!d->has_key || !d->has_size)
        stop_parsing(d, "the listing has an object without key or size");
    else if (strncmp(d->key, d->prefix, strlen(d->prefix)) != 0)
        stop_parsing(d, "the listing has keys outside the requested prefix");
    else if (d->page->count > 0 && strcmp(d->last, d->key) >= 0)
        stop_parsing(d, "the listing is not sorted by key (directory buckets are not supported)");
    if (d->stopped)
        return;
    size_t bytes = strlen(d->key) + 1;
    tc_buf_append_u64(&d->page->keys, d->size);
    tc_buf_append(&d->page->keys, d->key, bytes);
    tc_buf_append(&d->page->keys, d->etag, strlen(d->etag) + 1);
    memcpy(d->last, d->key, bytes);
    d->page->count++;
}

bool s3_xml_needs_encoding(const char *prefix) {
    for (; *prefix; prefix++)
        if ((unsigned char)*prefix < ' ' && strchr("\t\n\r", *prefix) == NULL)
            return true;
    return false;
}

static void decode_key(char *key) {
    uint8_t *to = (uint8_t *)key;
    for (const uint8_t *from = to; *from; from++) {
        if (from[0] == '%' && tc_hex_digit(from[1]) >= 0 && tc_hex_digit(from[2]) >= 0) {
            *to++ = (uint8_t)(tc_hex_digit(from[1]) * 16 + tc_hex_digit(from[2]));
            from += 2;
        } else {
            *to++ = *from == '+' ? ' ' : *from;
        }
    }
    *to = 0;
}

static void set_object_field(struct document *d, const char *name) {
    if (strcmp(name, "Key") == 0) {
        memcpy(d->key, d->text, d->len + 1);
        if (s3_xml_needs_encoding(d->prefix))
            decode_key(d->key);
        d->has_key = true;
    } else if (strcmp(name, "Size") == 0) {
        d->has_size = parse_number(d->text, &d->size);
    } else if (strcmp(name, "ETag") == 0) {
        copy_one_line(d->etag, sizeof d->etag, d->text + (d->text[0] == '"'));
        d->etag[strcspn(d->etag, "\"")] = 0;
    }
}

static void set_page_field(struct document *d, const char *name) {
    if (strcmp(name, "IsTruncated") == 0) {
        d->page->truncated = strcmp(d->text, "true") == 0;
        d->knows_truncated = d->page->truncated || strcmp(d->text, "false") == 0;
    } else if (strcmp(name, "NextContinuationToken") == 0) {
        tc_buf_clear(&d->page->token);
        tc_buf_append(&d->page->token, d->text, d->len + 1);
    } else if (strcmp(name, "KeyCount") == 0) {
        if (!parse_number(d->text, &d->declared_count))
            stop_parsing(d, "the listing's KeyCount is not a number");
    } else if (strcmp(name, "EncodingType") == 0 && d->len > 0 &&
               !s3_xml_needs_encoding(d->prefix)) {
        stop_parsing(d, "the listing has encoded keys, which were not requested");
    }
}

static void on_end(void *user, const char *name) {
    struct document *d = user;
    if (d->stopped)
        return;
    d->text[d->len] = 0;
    if (d->search && strcmp(name, d->search->name) == 0) {
        d->search->count++;
        memcpy(d->search->text, d->text, d->len + 1);
    }
    if (d->error && d->depth == 2)
        set_error_field(d->error, name, d->text);
    else if (d->page && d->depth == 3 && d->in_contents)
        set_object_field(d, name);
    else if (d->page && d->depth == 2 && d->in_contents)
        finish_object(d);
    else if (d->page && d->depth == 2)
        set_page_field(d, name);
    d->depth--;
    d->len = 0;
}

/* ---- documents */

static bool parse_document(struct document *d, struct tc_slice body) {
    if (body.len == 0 || body.len > INT32_MAX)
        return false;
    d->parser = XML_ParserCreate(NULL);
    if (d->parser == NULL)
        return false;
    XML_SetUserData(d->parser, d);
    XML_SetElementHandler(d->parser, on_begin, on_end);
    XML_SetCharacterDataHandler(d->parser, on_text);
    XML_SetStartDoctypeDeclHandler(d->parser, on_doctype);
    bool complete =
        XML_Parse(d->parser, (const char *)body.data, (int)body.len, XML_TRUE) == XML_STATUS_OK;
    XML_ParserFree(d->parser);
    return complete && !d->stopped;
}

bool s3_xml_error(struct tc_slice body, struct s3_error *ret_error) {
    struct s3_error e = {0};
    struct document d = {.error = &e};
    if (!parse_document(&d, body))
        return false;
    *ret_error = e;
    return true;
}

bool s3_xml_text(struct tc_slice body, const char *name, char *ret_text, size_t cap) {
    struct search s = {.name = name};
    struct document d = {.search = &s};
    const bool found =
        parse_document(&d, body) && s.count == 1 && s.text[0] && strlen(s.text) < cap;
    if (found)
        memcpy(ret_text, s.text, strlen(s.text) + 1);
    explicit_bzero(s.text, sizeof s.text); /* it may be a secret */
    explicit_bzero(d.text, sizeof d.text);
    return found;
}

static const char *find_inconsistency(const struct document *d) {
    if (!d->knows_truncated)
        return "the listing has no valid IsTruncated element";
    if (d->declared_count != UINT64_MAX && d->declared_count != d->page->count)
        return "the listing's KeyCount differs from its number of keys";
    return NULL;
}

tc_err s3_xml_page(struct tc_slice body, const char *prefix, struct s3_page *ret_page,
                   char why[S3_TEXT_BYTES]) {
    struct s3_page page = {0};
    struct document d = {.page = &page, .prefix = prefix, .why = why, .declared_count = UINT64_MAX};
    bool complete = parse_document(&d, body);
    const char *wrong =
        complete ? find_inconsistency(&d) : "the response is truncated or is not XML";
    if (wrong == NULL) {
        *ret_page = page;
        return TC_OK;
    }
    if (!d.stopped)
        (void)snprintf(why, S3_TEXT_BYTES, "%s", wrong);
    s3_page_deinit(&page);
    return TC_ECORRUPT;
}

bool s3_page_next(const struct s3_page *p, size_t *at, const char **ret_key, uint64_t *ret_size) {
    if (*at >= p->keys.len)
        return false;
    struct tc_reader r = tc_reader(tc_slice_from(tc_buf_slice(&p->keys), *at));
    *ret_size = tc_reader_u64(&r);
    *ret_key = (const char *)p->keys.data + *at + 8;
    *at += 8 + strlen(*ret_key) + 1 + strlen(s3_page_etag(*ret_key)) + 1;
    return true;
}

const char *s3_page_etag(const char *key) {
    return key + strlen(key) + 1;
}

void s3_page_deinit(struct s3_page *p) {
    tc_buf_deinit(&p->keys);
    tc_buf_deinit(&p->token);
    *p = (struct s3_page){0};
}
