/* Treats arbitrary bytes as a script of `tercet sql` and as the items of a response. Statements
 * must be valid text, and the output must have no control characters. */
#include "base/assert.h"
#include "base/utf8.h"
#include "cli/sql/grid.h"
#include "cli/sql/render.h"
#include "cli/sql/split.h"
#include "core/json/json_view.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void fuzz_script(struct tc_slice input) {
    struct sql_split split = {0};
    struct sql_piece piece;
    while (sql_split_next(&split, &input, &piece) || sql_split_finish(&split, &piece))
        TC_ASSERT(piece.error || (piece.text.len > 0 && tc_utf8_valid(piece.text)));
    sql_split_deinit(&split);
}

static void fuzz_output(struct tc_slice input) {
    const struct tc_slice json = json_view_document(input);
    struct tc_buf out = {0};
    sql_render_item(&out, json, SQL_FORMAT_DYNAMODB_JSON);
    TC_ASSERT(json_view_document(tc_buf_slice(&out)).len == out.len);
    sql_render_item(&out, json, SQL_FORMAT_JSON);
    sql_render_text(&out, input);
    sql_grid_render(&out, &(struct sql_grid){json, TC_SLICE_LIT("[\"b\"]"), 0, 60});
    TC_ASSERT(tc_utf8_valid(tc_buf_slice(&out)));
    for (size_t i = 0; i < out.len; i++)
        TC_ASSERT(out.data[i] == '\n' || (out.data[i] >= ' ' && out.data[i] != 0x7f));
    tc_buf_deinit(&out);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    fuzz_script(tc_slice(data, size));
    fuzz_output(tc_slice(data, size));
    return 0;
}
