#include "test_s3.h"

#include "objstore/s3_xml.h"

#define PAGE(inner)                                                                                \
    "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<ListBucketResult "                               \
    "xmlns=\"http://s3.amazonaws.com/doc/2006-03-01/\">" inner "</ListBucketResult>"
#define OBJECT(key, size)                                                                          \
    "<Contents><Key>" key "</Key><ETag>&quot;x&quot;</ETag><Size>" size                            \
    "</Size><Owner><ID>Key</ID></Owner></Contents>"
#define END "<IsTruncated>false</IsTruncated>"

static tc_err parse_page(const char *text, struct s3_page *page, char *why) {
    return s3_xml_page(tc_slice_str(text), "p/", page, why);
}

void test_pages(void **state) {
    (void)state;
    struct s3_page page;
    char why[S3_TEXT_BYTES] = "";
    size_t at = 0;
    const char *key;
    uint64_t size;
    OK(parse_page(
        PAGE("<Name>b</Name><Prefix>p/</Prefix><KeyCount>2</KeyCount>" OBJECT("p/a", "7") OBJECT(
            "p/b&amp;c", "18446744073") "<IsTruncated>true</IsTruncated>"
                                        "<NextContinuationToken>1/+=&lt;</NextContinuationToken>"),
        &page, why));
    assert_true(page.truncated && page.count == 2);
    assert_string_equal((const char *)page.token.data, "1/+=<");
    assert_true(s3_page_next(&page, &at, &key, &size) && size == 7);
    assert_string_equal(key, "p/a");
    assert_true(s3_page_next(&page, &at, &key, &size) && size == 18446744073);
    assert_string_equal(key, "p/b&c");
    assert_false(s3_page_next(&page, &at, &key, &size));
    s3_page_deinit(&page);
    OK(parse_page(PAGE(END), &page, why));
    assert_true(!page.truncated && page.count == 0);
    s3_page_deinit(&page);
}

/* If it were accepted, each of these would make an archive look empty or shorter than it is. */
void test_invalid_pages(void **state) {
    (void)state;
    static const struct {
        const char *text, *why;
    } BAD[] = {
        {"", "the response is truncated or is not XML"},
        {"<html><body>Welcome to this hotel</body></html>", "the response is not a bucket listing"},
        {"<Error><Code>InternalError</Code></Error>", "the response is not a bucket listing"},
        {"<ListBucketResult>" END OBJECT("p/a", "1"), "the response is truncated or is not XML"},
        {PAGE(""), "the listing has no valid IsTruncated element"},
        {PAGE("<IsTruncated>maybe</IsTruncated>"), "the listing has no valid IsTruncated element"},
        {PAGE(END "<KeyCount>1</KeyCount>"),
         "the listing's KeyCount differs from its number of keys"},
        {PAGE(END "<KeyCount>x</KeyCount>"), "the listing's KeyCount is not a number"},
        {PAGE(END OBJECT("q/a", "1")), "the listing has keys outside the requested prefix"},
        {PAGE(END OBJECT("p/a", "")), "the listing has an object without key or size"},
        {PAGE(END "<Contents><Size>1</Size></Contents>"),
         "the listing has an object without key or size"},
        {PAGE(END OBJECT("p/b", "1") OBJECT("p/a", "1")),
         "the listing is not sorted by key (directory buckets are not supported)"},
        {PAGE(END "<EncodingType>url</EncodingType>"),
         "the listing has encoded keys, which were not requested"},
        {"<!DOCTYPE x [<!ENTITY a \"b\">]><ListBucketResult>" END "</ListBucketResult>",
         "the response has a DOCTYPE"},
    };
    for (size_t i = 0; i < sizeof BAD / sizeof *BAD; i++) {
        struct s3_page page = {.count = 99};
        char why[S3_TEXT_BYTES] = "";
        assert_int_equal(parse_page(BAD[i].text, &page, why), TC_ECORRUPT);
        assert_string_equal(why, BAD[i].why);
        assert_int_equal(page.count, 99);
    }
}

void test_errors(void **state) {
    (void)state;
    struct s3_error e;
    assert_true(s3_xml_error(
        tc_slice_str("<?xml version=\"1.0\"?><Error><Code>PermanentRedirect</Code>"
                     "<Message>Go\nthere &amp; stay</Message><Region>eu-west-1</Region>"
                     "<Endpoint>b.s3.eu-west-1.amazonaws.com</Endpoint></Error>"),
        &e));
    assert_string_equal(e.code, "PermanentRedirect");
    assert_string_equal(e.message, "Go there & stay");
    assert_string_equal(e.region, "eu-west-1");
    assert_string_equal(e.endpoint, "b.s3.eu-west-1.amazonaws.com");
    assert_false(s3_xml_error(tc_slice_str("<Error><Code>SlowDown</Code>"), &e));
    assert_false(s3_xml_error(tc_slice_str(PAGE(END)), &e));
    assert_false(s3_xml_error(TC_SLICE_EMPTY, &e));
}
