#include "transfer/layout.h"

#include "base/assert.h"
#include "base/encode.h"
#include "core/json/json_fields.h"

#include <openssl/evp.h>
#include <stdio.h>
#include <time.h>

enum {
    MD5_BYTES = 16,
};

/* ---- names and checksums */

void transfer_export_id(uint64_t created_ms, uint32_t random, char ret_id[TRANSFER_ID_BYTES]) {
    (void)snprintf(ret_id, TRANSFER_ID_BYTES, "%014llu-%08x",
                   (unsigned long long)(created_ms % 100000000000000u), random);
}

void transfer_data_name(const uint8_t random[16], char ret_name[TRANSFER_DATA_NAME_BYTES]) {
    static const char DIGITS[] = "abcdefghijklmnopqrstuvwxyz234567";
    uint64_t bits = 0;
    unsigned have = 0, at = 0;
    for (size_t i = 0; i < TRANSFER_DATA_NAME_BYTES - 1; i++) {
        if (have < 5) {
            bits = bits << 8 | (at < 16 ? random[at++] : 0);
            have += 8;
        }
        have -= 5;
        ret_name[i] = DIGITS[bits >> have & 31];
    }
    ret_name[TRANSFER_DATA_NAME_BYTES - 1] = 0;
}

static void compute_md5(const void *bytes, size_t len, uint8_t ret[MD5_BYTES]) {
    unsigned n = 0;
    TC_ASSERT(EVP_Digest(bytes, len, ret, &n, EVP_md5(), NULL) == 1 && n == MD5_BYTES);
}

void transfer_md5(struct tc_slice bytes, char ret_text[TRANSFER_MD5_BYTES]) {
    uint8_t sum[MD5_BYTES];
    compute_md5(bytes.data, bytes.len, sum);
    tc_base64_encode(tc_slice(sum, sizeof sum), ret_text);
    ret_text[TRANSFER_MD5_BYTES - 1] = 0;
}

void transfer_etag(struct tc_slice bytes, char ret_text[TRANSFER_ETAG_BYTES]) {
    uint8_t sum[MD5_BYTES];
    compute_md5(bytes.data, bytes.len, sum);
    compute_md5(sum, sizeof sum, sum);
    tc_hex_encode(tc_slice(sum, sizeof sum), ret_text);
    memcpy(ret_text + 2 * MD5_BYTES, "-1", 3);
}

void transfer_put_time(struct tc_buf *out, uint64_t unix_ms) {
    time_t s = (time_t)(unix_ms / 1000);
    struct tm t = {0};
    char text[40] = "";
    (void)gmtime_r(&s, &t);
    (void)strftime(text, sizeof text, "%Y-%m-%dT%H:%M:%S", &t);
    tc_buf_printf(out, "%s.%03uZ", text, (unsigned)(unix_ms % 1000));
}

/* ---- writing */

static void put_text(struct tc_buf *out, const char *name, struct tc_slice text) {
    if (text.len > 0)
        json_add_string(out, name, text);
    else
        json_add_null(out, name);
}

static void put_time(struct tc_buf *out, const char *name, uint64_t unix_ms) {
    json_add_key(out, name);
    tc_buf_append_u8(out, '"');
    transfer_put_time(out, unix_ms);
    tc_buf_append_u8(out, '"');
}

void transfer_data_file_write(struct tc_buf *out, const struct transfer_data_file *f) {
    json_begin(out);
    json_add_u64(out, "itemCount", f->items);
    put_text(out, "md5Checksum", f->md5);
    put_text(out, "etag", f->etag);
    put_text(out, "dataFileS3Key", f->key);
    tc_buf_append_str(out, "}\n");
}

void transfer_summary_write(struct tc_buf *out, const struct transfer_summary *s) {
    const bool incremental = s->to_ms > 0;
    json_begin(out);
    json_add_text(out, "version", incremental ? "2023-08-01" : "2020-06-30");
    put_text(out, "exportArn", s->export_arn);
    put_time(out, "startTime", s->started_ms);
    put_time(out, "endTime", s->ended_ms);
    put_text(out, "tableArn", s->table_arn);
    put_text(out, "tableId", s->table_id);
    if (incremental) {
        put_time(out, "exportFromTime", s->from_ms);
        put_time(out, "exportToTime", s->to_ms);
    } else {
        put_time(out, "exportTime", s->at_ms);
    }
    put_text(out, "s3Bucket", s->bucket);
    put_text(out, "s3Prefix", s->prefix);
    put_text(out, "s3SseAlgorithm", s->sse_algorithm);
    put_text(out, "s3SseKmsKeyId", s->sse_kms_key);
    put_text(out, "manifestFilesS3Key", s->files_key);
    json_add_u64(out, "billedSizeBytes", s->billed_bytes);
    json_add_u64(out, "itemCount", s->items);
    put_text(out, "outputFormat", s->format);
    if (incremental)
        put_text(out, "outputView",
                 s->old_images ? TC_SLICE_LIT("NEW_AND_OLD_IMAGES") : TC_SLICE_LIT("NEW_IMAGE"));
    if (s->filter.len > 0)
        json_add_raw(out, "filterSpecification", s->filter);
    put_text(out, "exportType",
             incremental ? TC_SLICE_LIT("INCREMENTAL_EXPORT") : TC_SLICE_LIT("FULL_EXPORT"));
    json_close(out, "}");
}

/* ---- reading */

tc_err transfer_data_file_read(struct tc_slice line, struct tc_arena *arena,
                               struct transfer_data_file *ret) {
    *ret = (struct transfer_data_file){0};
    const struct json_field fields[] = {
        {"itemCount", .number = &ret->items, .present = &ret->has_items},
        {"md5Checksum", .text = &ret->md5},
        {"etag", .text = &ret->etag},
        {"dataFileS3Key", .text = &ret->key},
        {0},
    };
    tc_err err = json_fields_read(line, arena, fields);
    return err == TC_OK && ret->key.len > 0 ? TC_OK : TC_EINVAL;
}

/* Parse 2020-11-04T07:28:34.028Z, with any number of decimals. Returns 0 for other text. */
static uint64_t parse_time_ms(struct tc_slice time) {
    char text[64];
    struct tm t = {0};
    uint64_t ms = 0;
    (void)snprintf(text, sizeof text, "%.*s", TC_SLICE_ARGS(time));
    const char *at = strptime(text, "%Y-%m-%dT%H:%M:%S", &t);
    if (at == NULL || t.tm_year < 70)
        return 0;
    if (*at == '.')
        for (uint64_t unit = 100; *++at >= '0' && *at <= '9'; unit /= 10)
            ms += unit * (uint64_t)(*at - '0');
    return strcmp(at, "Z") == 0 ? (uint64_t)timegm(&t) * 1000 + ms : 0;
}

tc_err transfer_summary_read(struct tc_slice text, struct tc_arena *arena,
                             struct transfer_summary *ret) {
    struct tc_slice type = TC_SLICE_EMPTY, at = type, from = type, to = type;
    *ret = (struct transfer_summary){0};
    const struct json_field fields[] = {
        {"manifestFilesS3Key", .text = &ret->files_key},
        {"outputFormat", .text = &ret->format},
        {"itemCount", .number = &ret->items, .present = &ret->has_items},
        {"tableArn", .text = &ret->table_arn},
        {"s3Bucket", .text = &ret->bucket},
        {"s3Prefix", .text = &ret->prefix},
        {"exportType", .text = &type},
        {"tableId", .text = &ret->table_id},
        {"exportTime", .text = &at},
        {"exportFromTime", .text = &from},
        {"exportToTime", .text = &to},
        {"filterSpecification", .text = &ret->filter, .raw = &ret->filter},
        {0},
    };
    tc_err err = json_fields_read(text, arena, fields);
    ret->at_ms = parse_time_ms(at);
    ret->from_ms = parse_time_ms(from);
    ret->to_ms = parse_time_ms(to);
    ret->incremental = to.len > 0 || tc_slice_eq(type, TC_SLICE_LIT("INCREMENTAL_EXPORT"));
    return err == TC_OK && ret->files_key.len > 0 ? TC_OK : TC_EINVAL;
}
