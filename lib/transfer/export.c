#include "transfer/export.h"

#include "base/alloc.h"
#include "base/assert.h"
#include "base/hash.h"
#include "base/prng.h"
#include "transfer/ion/ion.h"

#include <stdio.h>

enum {
    FILE_BYTES = 32 * 1024 * 1024,
    GATHER_BYTES = 64 * 1024, /* bytes buffered before each call to the compressor */
};

static const struct {
    const char *suffix, *name;
} FORMATS[] = {
    [TRANSFER_FORMAT_JSON] = {"json", "DYNAMODB_JSON"},
    [TRANSFER_FORMAT_CSV] = {"csv", "CSV"},
    [TRANSFER_FORMAT_ION] = {"ion", "ION"},
};

struct transfer_export {
    struct transfer_export_config config;
    char folder[TRANSFER_NAME_BYTES_MAX + 2];
    char bucket_folder[TRANSFER_NAME_BYTES_MAX + 2];
    char id[TRANSFER_ID_BYTES];
    struct tc_prng prng;
    struct transfer_pack *pack;
    struct tc_buf plain; /* not compressed yet */
    struct tc_buf file;
    /* CSV only: items as u32 length and bytes, held until all columns are known */
    struct tc_buf items;
    struct transfer_columns columns;
    uint64_t count, billed_bytes;         /* of the current file */
    uint64_t all_count, all_billed_bytes; /* of the files already written */
    struct tc_buf files;
};

static void copy_string(char *to, size_t cap, const char *from) {
    TC_ASSERT(strlen(from) < cap);
    memcpy(to, from, strlen(from) + 1);
}

struct transfer_export *transfer_export_new(const struct transfer_export_config *config) {
    struct transfer_export *e = tc_calloc(1, sizeof *e);
    TC_ASSERT((size_t)config->format < sizeof FORMATS / sizeof *FORMATS &&
              FORMATS[config->format].name);
    e->config = *config;
    e->columns.style = config->csv_style;
    if (!e->config.file_bytes)
        e->config.file_bytes = FILE_BYTES;
    copy_string(e->folder, sizeof e->folder, config->folder);
    copy_string(e->bucket_folder, sizeof e->bucket_folder, config->bucket_folder);
    copy_string(e->id, sizeof e->id, config->id);
    e->prng = tc_prng(config->seed);
    e->pack = transfer_pack_new(config->codec, config->level);
    return e;
}

void transfer_export_free(struct transfer_export *e) {
    if (e == NULL)
        return;
    transfer_pack_free(e->pack);
    transfer_columns_deinit(&e->columns);
    tc_buf_deinit(&e->plain);
    tc_buf_deinit(&e->file);
    tc_buf_deinit(&e->items);
    tc_buf_deinit(&e->files);
    free(e);
}

/* ---- names */

struct name {
    char text[TRANSFER_NAME_BYTES_MAX + 256]; /* name in the place, which checks the length */
    char key[2 * TRANSFER_NAME_BYTES_MAX + 512];
};

static struct name make_file_name(const struct transfer_export *e, const char *folder,
                                  const char *name) {
    struct name n;
    (void)snprintf(n.text, sizeof n.text, "%s" TRANSFER_FOLDER "%s%s", e->folder, folder, name);
    (void)snprintf(n.key, sizeof n.key, "%s%s", e->bucket_folder, n.text);
    return n;
}

static struct name export_file_name(const struct transfer_export *e, const char *name) {
    char folder[TRANSFER_ID_BYTES + 1];
    (void)snprintf(folder, sizeof folder, "%s/", e->id);
    return make_file_name(e, folder, name);
}

static struct name next_data_name(struct transfer_export *e) {
    uint8_t random[16];
    char name[TRANSFER_DATA_NAME_BYTES], folder[TRANSFER_ID_BYTES + 8], file[64];
    for (size_t i = 0; i < sizeof random; i++)
        random[i] = (uint8_t)tc_prng_u64(&e->prng);
    transfer_data_name(random, name);
    (void)snprintf(folder, sizeof folder, "%s%sdata/", e->config.incremental ? "" : e->id,
                   e->config.incremental ? "" : "/");
    (void)snprintf(file, sizeof file, "%s.%s%s", name, FORMATS[e->config.format].suffix,
                   transfer_codec_suffix(e->config.codec));
    return make_file_name(e, folder, file);
}

/* ---- files */

tc_err transfer_export_begin(struct transfer_export *e) {
    return transfer_place_write(e->config.place, export_file_name(e, "_started").text,
                                TC_SLICE_EMPTY);
}

tc_err transfer_export_resume(struct transfer_export *e, struct tc_slice files,
                              uint64_t billed_bytes) {
    struct tc_arena arena = {0};
    struct tc_slice rest = files;
    uint64_t items = 0;
    tc_err err = TC_OK;
    while (rest.len > 0 && err == TC_OK) {
        struct transfer_data_file f;
        err = transfer_data_file_read(tc_slice_cut(&rest, '\n'), &arena, &f);
        items += f.items;
    }
    tc_arena_deinit(&arena);
    if (err != TC_OK)
        return err;
    tc_buf_append_slice(&e->files, files);
    e->all_count = items;
    e->all_billed_bytes = billed_bytes;
    return TC_OK;
}

static void compress_pending(struct transfer_export *e) {
    transfer_pack_add(e->pack, tc_buf_slice(&e->plain), &e->file);
    tc_buf_clear(&e->plain);
}

void transfer_export_add(struct transfer_export *e, const struct transfer_record *r) {
    e->count++;
    e->billed_bytes += r->item.len ? item_size_bytes(r->item) : 0;
    if (e->config.format == TRANSFER_FORMAT_CSV) {
        const uint32_t len = (uint32_t)r->item.len;
        for (size_t i = 0; i < e->config.first_column_count && e->count == 1; i++)
            transfer_columns_add_name(&e->columns, e->config.first_columns[i]);
        transfer_columns_add(&e->columns, r->item);
        tc_buf_append(&e->items, &len, sizeof len);
        tc_buf_append_slice(&e->items, r->item);
        return;
    }
    if (e->config.format == TRANSFER_FORMAT_ION)
        transfer_ion_write(&e->plain, r);
    else
        transfer_json_write(&e->plain, r);
    if (e->plain.len >= GATHER_BYTES)
        compress_pending(e);
}

bool transfer_export_is_full(const struct transfer_export *e) {
    const uint64_t csv_cells = e->count * e->columns.count; /* even an empty cell takes a byte */
    return e->file.len + e->items.len + csv_cells >= e->config.file_bytes;
}

static void write_csv(struct transfer_export *e) {
    transfer_csv_write_header(&e->plain, &e->columns);
    for (size_t at = 0; at < e->items.len;) {
        uint32_t len;
        memcpy(&len, e->items.data + at, sizeof len);
        at += sizeof len;
        transfer_csv_write_row(&e->plain, &e->columns, tc_slice(e->items.data + at, len));
        at += len;
        if (e->plain.len >= GATHER_BYTES)
            compress_pending(e);
    }
    tc_buf_clear(&e->items);
    transfer_columns_clear(&e->columns);
}

static tc_err write_file(struct transfer_export *e) {
    char md5[TRANSFER_MD5_BYTES], etag[TRANSFER_ETAG_BYTES];
    if (e->config.format == TRANSFER_FORMAT_CSV && e->count > 0)
        write_csv(e);
    compress_pending(e);
    transfer_pack_end(e->pack, &e->file);
    struct tc_slice bytes = tc_buf_slice(&e->file);
    if (e->config.names_by_content)
        e->prng = tc_prng(tc_hash64(bytes, e->config.seed));
    struct name name = next_data_name(e);
    transfer_md5(bytes, md5);
    transfer_etag(bytes, etag);
    tc_err err = transfer_place_write(e->config.place, name.text, bytes);
    if (err == TC_OK) {
        const struct transfer_data_file f = {.items = e->count,
                                             .md5 = tc_slice_str(md5),
                                             .etag = tc_slice_str(etag),
                                             .key = tc_slice_str(name.key)};
        transfer_data_file_write(&e->files, &f);
        e->all_count += e->count;
        e->all_billed_bytes += e->billed_bytes;
    }
    e->count = e->billed_bytes = 0;
    tc_buf_clear(&e->file);
    return err;
}

tc_err transfer_export_flush(struct transfer_export *e) {
    return e->count > 0 ? write_file(e) : TC_OK;
}

static tc_err write_manifest(struct transfer_export *e, const char *file, const char *sum_file,
                             struct tc_slice text) {
    char md5[TRANSFER_MD5_BYTES];
    transfer_md5(text, md5);
    TC_TRY(transfer_place_write(e->config.place, export_file_name(e, sum_file).text,
                                tc_slice_str(md5)));
    return transfer_place_write(e->config.place, export_file_name(e, file).text, text);
}

tc_err transfer_export_finish(struct transfer_export *e, struct transfer_summary *summary) {
    struct name files = export_file_name(e, TRANSFER_FILES);
    TC_TRY(e->files.len == 0 ? write_file(e) : transfer_export_flush(e));
    TC_TRY(write_manifest(e, TRANSFER_FILES, "manifest-files.md5", tc_buf_slice(&e->files)));
    summary->items = e->all_count;
    summary->billed_bytes = e->all_billed_bytes;
    summary->files_key = tc_slice_str(files.key);
    summary->format = tc_slice_str(FORMATS[e->config.format].name);
    struct tc_buf text = {0};
    transfer_summary_write(&text, summary);
    tc_err err = write_manifest(e, TRANSFER_SUMMARY, "manifest-summary.md5", tc_buf_slice(&text));
    tc_buf_deinit(&text);
    summary->files_key = TC_SLICE_EMPTY; /* it pointed to a local variable */
    return err;
}

uint64_t transfer_export_items(const struct transfer_export *e, bool gathered) {
    return e->all_count + (gathered ? e->count : 0);
}

uint64_t transfer_export_billed_bytes(const struct transfer_export *e, bool gathered) {
    return e->all_billed_bytes + (gathered ? e->billed_bytes : 0);
}

struct tc_slice transfer_export_files(const struct transfer_export *e) {
    return tc_buf_slice(&e->files);
}
