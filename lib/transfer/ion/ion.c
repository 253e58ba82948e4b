/* The reader's entry points. */
#include "base/alloc.h"
#include "transfer/ion/ion_private.h"

struct transfer_ion *transfer_ion_new(struct transfer_source *from, enum transfer_ion_mode mode) {
    struct transfer_ion *r = tc_calloc(1, sizeof *r);
    r->from = from;
    r->mode = mode;
    r->line = r->record_line = 1;
    return r;
}

void transfer_ion_free(struct transfer_ion *r) {
    if (r == NULL)
        return;
    tc_buf_deinit(&r->symbols.spans);
    tc_buf_deinit(&r->symbols.text);
    tc_buf_deinit(&r->token);
    tc_buf_deinit(&r->nodes);
    tc_buf_deinit(&r->text);
    tc_buf_deinit(&r->images);
    tc_buf_deinit(&r->scratch);
    item_builder_deinit(&r->builder);
    free(r);
}

const char *transfer_ion_why(const struct transfer_ion *r) {
    return r->why;
}

static void detect_encoding(struct transfer_ion *r) {
    r->begun = true;
    r->binary = ion__peek(r, 0) == (uint8_t)ION_BINARY_MARKER[0] && ion__peek(r, 1) == 1;
    if (ion__peek(r, 0) >= 0xfe || ion__peek(r, 0) == 0 || ion__peek(r, 1) == 0)
        ion__fail(r,
                  "the file is neither binary Ion nor UTF-8; if it is UTF-16, convert it to UTF-8");
    (void)ION_ACCEPT(r, ION_BYTE_ORDER_MARK);
}

/* Return true if the tree is a symbol table or a version marker instead of data. */
static bool apply_system_value(struct transfer_ion *r) {
    const struct ion_node *root = ion__root(r);
    if (r->in_list)
        return false;
    if (root->annotation == ION_SYMBOL_TABLE &&
        (root->type == ION_STRUCT || root->type == ION_NULL)) {
        ion__symbols_load(r);
        return true;
    }
    return root->type == ION_SYMBOL && root->annotation == ION_PLAIN &&
           tc_slice_eq(ion__text(r, root->content), TC_SLICE_LIT(ION_TEXT_MARKER));
}

static tc_err parse_next(struct transfer_ion *r) {
    do {
        TC_TRY(r->failed);
        tc_buf_clear(&r->nodes);
        tc_buf_clear(&r->text);
        r->too_large = false;
        const bool found = r->binary ? ion__binary_next(r) : ion__text_next(r);
        TC_TRY(r->failed);
        if (!found)
            return TC_EEND;
    } while (apply_system_value(r));
    r->line += r->binary;
    return TC_OK;
}

tc_err transfer_ion_next(struct transfer_ion *r, struct transfer_ion_row *ret_row) {
    struct transfer_ion_row row = {0};
    if (!r->begun)
        detect_encoding(r);
    tc_err err = parse_next(r);
    if (err == TC_OK)
        err = ion__record(r, &row);
    if (err != TC_EINVAL)
        r->failed = err;
    *ret_row = err == TC_OK ? row : (struct transfer_ion_row){0};
    ret_row->line = r->record_line;
    return err;
}

static bool starts_like_ion_text(struct transfer_ion *r) {
    (void)ion__skip_space(r);
    if (ION_ACCEPT(r, "$ion_"))
        return true;
    (void)ION_ACCEPT(r, "[");
    if (ion__skip_space(r) != '{')
        return false;
    (void)ion__take(r);
    (void)ion__skip_space(r);
    return (ION_ACCEPT(r, "Item") || ION_ACCEPT(r, "Record")) && ion__skip_space(r) == ':';
}

bool transfer_ion_detect(struct tc_slice head) {
    struct transfer_memory memory;
    transfer_memory_init(&memory, head);
    struct transfer_ion *r = transfer_ion_new(&memory.source, TRANSFER_ION_IMPORT);
    detect_encoding(r);
    const bool is_ion = r->binary || starts_like_ion_text(r);
    transfer_ion_free(r);
    return is_ion;
}
