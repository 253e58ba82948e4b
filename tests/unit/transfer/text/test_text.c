#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "transfer/format/text.h"

#define LIT(text) {(const uint8_t *)(text), sizeof(text) - 1}

/* The lines must be the same however the source splits the bytes into chunks. */
struct pieces {
    struct transfer_source source;
    struct tc_slice rest;
    size_t piece;
};

static tc_err read_piece(struct transfer_source *s, uint8_t *to, size_t cap, size_t *ret_len) {
    struct pieces *p = (struct pieces *)(void *)s;
    size_t len = p->rest.len < p->piece ? p->rest.len : p->piece;
    *ret_len = len < cap ? len : cap;
    if (*ret_len > 0)
        memcpy(to, p->rest.data, *ret_len);
    p->rest = tc_slice_from(p->rest, *ret_len);
    return TC_OK;
}

static const char *encoding; /* for lines_of */
static unsigned notes;

static void count_note(void *user, uint64_t line, const char *text) {
    (void)user, (void)line, (void)text;
    notes++;
}

/* Format each line as its number, text and ending (as letters), separated by |. A rejected line is
 * shown as !. */
static void lines_of(struct tc_slice bytes, size_t piece, size_t max, struct tc_buf *out,
                     struct transfer_text *t) {
    struct pieces p = {.source = {.read = read_piece}, .rest = bytes, .piece = piece};
    struct transfer_line line;
    tc_err err;
    transfer_text_init(t, &p.source, max);
    transfer_text_set_encoding(t, encoding, count_note, NULL);
    notes = 0;
    tc_buf_clear(out);
    while ((err = transfer_text_next(t, &line)) != TC_EEND) {
        if (err == TC_ETYPE) {
            tc_buf_append_str(out, "no text");
            break;
        }
        tc_buf_printf(out, "%llu:", (unsigned long long)line.number);
        tc_buf_append_slice(out, err == TC_OK ? line.text : TC_SLICE_LIT("!"));
        for (size_t i = 0; i < line.end.len && err == TC_OK; i++)
            tc_buf_append_str(out, line.end.data[i] == '\n' ? "n" : "r");
        tc_buf_append_u8(out, '|');
    }
    tc_buf_append_u8(out, 0);
}

#define CHECK(bytes, wanted) check_lines(TC_SLICE_LIT(bytes), 0, wanted)

static void check_lines(struct tc_slice bytes, size_t max, const char *wanted) {
    struct tc_buf out = {0};
    struct transfer_text t;
    for (size_t piece = 1; piece < 9; piece++) {
        lines_of(bytes, piece, max, &out, &t);
        assert_string_equal((const char *)out.data, wanted);
        transfer_text_deinit(&t);
    }
    tc_buf_deinit(&out);
}

static void line_ends(void **state) {
    (void)state;
    CHECK("", "");
    CHECK("a", "1:a|");
    CHECK("a\nb\n", "1:an|2:bn|");
    CHECK("a\r\nb\r\nc", "1:arn|2:brn|3:c|");
    CHECK("a\rb\r", "1:ar|2:br|");
    CHECK("a\r\r\nb\n\n", "1:ar|2:rn|3:bn|4:n|");
    CHECK("a\n\x1a", "1:an|");
}

static void encodings_are_converted(void **state) {
    (void)state;
    CHECK("\xef\xbb\xbf"
          "a\n",
          "1:an|");
    CHECK("\xff\xfe"
          "a\0\xe9\0\r\0\n\0\x3d\xd8\0\xde",
          "1:a\xc3\xa9rn|2:\xf0\x9f\x98\x80|");
    CHECK("\xfe\xff\0a\0\n\0b", "1:an|2:b|");
    CHECK("a\0,\0b\0\n\0", "1:a,bn|");
    CHECK("\0a\0,\0b\0\n", "1:a,bn|");
    CHECK("\xff\xfe"
          "a\0\n\0\0\xde"
          "b\0\n\0c",
          "1:an|2:!|3:!|"); /* an unpaired surrogate; an odd trailing byte */
}

static void encodings_are_not_guessed(void **state) {
    (void)state;
    CHECK("a\nK\xf6ln\n\xcc\xe8\xf0\n\x93\x8c\x8b\x9e\n\33$BEl5~\33(B\nb",
          "1:an|2:!|3:!|4:!|5:!|6:b|");
    CHECK("\xff\xfe\0\0a\0\0\0\0\0\0\1\n\0\0\0b\0\0\0", "1:!|2:b|");
    assert_true(transfer_encoding_is_known("Windows-1251") && transfer_encoding_is_known("utf8"));
    assert_false(transfer_encoding_is_known("") || transfer_encoding_is_known("klingon") ||
                 transfer_encoding_is_known("CP1252//IGNORE"));
}

static void named_encodings(void **state) {
    (void)state;
    static const struct {
        const char *name, *bytes, *wanted;
        unsigned notes;
    } CASES[] = {
        {"latin1", "K\xf6ln \x80\n\x81\nb", "1:Köln €n|2:!|3:b|", 0},
        {"windows-1251", "\xcc\xe8\xf0", "1:Мир|", 0},
        {"Shift_JIS", "\x95\x5c\\~\n\x95\nb\n\x95", "1:表\\~n|2:!|3:bn|4:!|", 0},
        {"iso-2022-jp", "\33$BEl5~\33(B", "1:東京|", 0},
        {"windows-1258", "Ha", "1:Ha|", 0}, /* iconv holds the last letter back */
        {"utf8", "\xef\xbb\xbfKöln", "1:Köln|", 0},
        {"windows-1252", "\xef\xbb\xbfKöln", "1:Köln|", 1},
        {"windows-1252", "Köln", "1:KÃ¶ln|", 1},
    };
    for (size_t i = 0; i < sizeof CASES / sizeof *CASES; i++) {
        encoding = CASES[i].name;
        check_lines(tc_slice_str(CASES[i].bytes), 0, CASES[i].wanted);
        assert_int_equal(notes, CASES[i].notes);
    }
    encoding = NULL;
}

/* Both the chunks of the source and the limit on parts fall inside characters. */
static void long_lines_are_split_between_characters(void **state) {
    (void)state;
    struct tc_buf file = {0};
    struct transfer_text t;
    struct transfer_line line;
    for (int i = 0; i < 1000; i++)
        tc_buf_append_str(&file, "\x95\x5c");
    struct pieces p = {.source = {.read = read_piece}, .rest = tc_buf_slice(&file), .piece = 3};
    transfer_text_init(&t, &p.source, 8);
    transfer_text_set_encoding(&t, "sjis", NULL, NULL);
    t.split_lines = true;
    for (int i = 0; i < 500; i++) {
        assert_int_equal(transfer_text_next(&t, &line), TC_OK);
        assert_true(tc_slice_eq(line.text, TC_SLICE_LIT("表表")));
        assert_true(line.number == 1 && line.partial == (i < 499));
    }
    assert_int_equal(transfer_text_next(&t, &line), TC_EEND);
    transfer_text_deinit(&t);
    tc_buf_deinit(&file);
}

static void too_long(void **state) {
    (void)state;
    check_lines(TC_SLICE_LIT("1234\n12345\n123456789\r\n1\n12345"), 4, "1:1234n|2:!|3:!|4:1n|5:!|");
}

static void not_text(void **state) {
    (void)state;
    CHECK("PK\x03\x04 more", "no text");
    CHECK("\x7f"
          "ELF\2\1\1\0\0\0\0\0",
          "no text");
    CHECK("\xe0\x01\x00\xea\x00", "no text");
    CHECK("<?xml version", "no text");
    CHECK("\xd0\xcf\x11\xe0\xa1\xb1\x1a\xe1", "no text");
    CHECK("PAR1,PAR2\n", "1:PAR1,PAR2n|");
    struct tc_buf out = {0};
    struct transfer_text t;
    lines_of(TC_SLICE_LIT("\x1f\x8b\x08 and so on"), 100, 0, &out, &t);
    assert_string_equal(t.why, "the file is compressed with gzip, which the import did not expect; "
                               "specify GZIP compression or decompress the file");
    transfer_text_deinit(&t);
    tc_buf_deinit(&out);
}

static tc_err fail_limit(struct transfer_source *s, uint8_t *to, size_t cap, size_t *ret_len) {
    (void)s, (void)to, (void)cap, (void)ret_len;
    return TC_ELIMIT;
}

/* A source error must not be reported as a bad line, or the reader would loop forever. */
static void source_fails(void **state) {
    (void)state;
    struct transfer_source s = {.read = fail_limit};
    struct transfer_text t;
    struct transfer_line line;
    transfer_text_init(&t, &s, 0);
    assert_int_equal(transfer_text_next(&t, &line), TC_ETYPE);
    assert_int_equal(transfer_text_next(&t, &line), TC_ETYPE);
    transfer_text_deinit(&t);
}

static void head_skips_whitespace(void **state) {
    (void)state;
    static const struct {
        struct tc_slice bytes;
        uint8_t first;
    } CASES[] = {{LIT("\xef\xbb\xbf \r\n\t {"), '{'},
                 {LIT("\xff\xfe \0{\0"), '{'},
                 {LIT("  \n "), 0},
                 {LIT("id,name"), 'i'}};
    for (size_t i = 0; i < sizeof CASES / sizeof *CASES; i++) {
        struct pieces p = {.source = {.read = read_piece}, .rest = CASES[i].bytes, .piece = 2};
        struct transfer_text t;
        transfer_text_init(&t, &p.source, 0);
        const struct tc_slice head = transfer_text_head(&t);
        assert_int_equal(head.len ? head.data[0] : 0, CASES[i].first);
        transfer_text_deinit(&t);
    }
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(line_ends),
        cmocka_unit_test(encodings_are_converted),
        cmocka_unit_test(encodings_are_not_guessed),
        cmocka_unit_test(named_encodings),
        cmocka_unit_test(long_lines_are_split_between_characters),
        cmocka_unit_test(too_long),
        cmocka_unit_test(not_text),
        cmocka_unit_test(head_skips_whitespace),
        cmocka_unit_test(source_fails),
    };
    return cmocka_run_group_tests_name("transfer text", tests, NULL, NULL);
}
