#include "assets.h"

#include "embedded.h"

#include <limits.h>
#include <stdio.h>

static const char *media_type(struct tc_slice path) {
    static const char *const types[][2] = {
        {"html", "text/html; charset=utf-8"},     {"css", "text/css; charset=utf-8"},
        {"js", "text/javascript; charset=utf-8"}, {"svg", "image/svg+xml"},
        {"md", "text/plain; charset=utf-8"},
    };
    /* The extension follows the first period, so a path that contains ".." has no type. */
    tc_slice_cut(&path, '.');
    for (size_t i = 0; i < sizeof types / sizeof *types; i++)
        if (tc_slice_eq(path, tc_slice_str(types[i][0])))
            return types[i][1];
    return NULL;
}

static bool read_override(const char *directory, struct tc_slice path, struct tc_buf *out) {
    char name[PATH_MAX];
    int len = snprintf(name, sizeof name, "%s%.*s", directory, TC_SLICE_ARGS(path));
    FILE *file = len < PATH_MAX ? fopen(name, "rbe") : NULL;
    if (file == NULL)
        return false;
    size_t start = out->len;
    while (!feof(file) && !ferror(file)) {
        size_t count = fread(tc_buf_reserve(out, BUFSIZ), 1, BUFSIZ, file);
        out->len += count;
    }
    bool ok = !ferror(file);
    fclose(file);
    if (!ok)
        out->len = start;
    return ok;
}

const char *assets_get(const char *directory, struct tc_slice path, struct tc_buf *out) {
    if (tc_slice_eq(path, TC_SLICE_LIT("/")))
        path = TC_SLICE_LIT("/index.html");
    const char *type = media_type(path);
    if (type == NULL || (directory[0] && read_override(directory, path, out)))
        return type;
    for (const struct asset *a = assets_embedded; a->path; a++)
        if (tc_slice_eq(path, tc_slice_str(a->path))) {
            tc_buf_append(out, a->data, *a->len);
            return type;
        }
    return NULL;
}
