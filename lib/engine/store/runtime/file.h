/* Small checksummed files that are replaced atomically.
 *
 * The layout is u32 magic | u32 CRC32C of the content | u32 length | content, with at most
 * STORE_FILE_BYTES_MAX of content. A file is written under a temporary name, synced and renamed,
 * so after a crash it holds either the old or the new content.
 */
#ifndef TC_ENGINE_STORE_RUNTIME_FILE_H
#define TC_ENGINE_STORE_RUNTIME_FILE_H

#include "base/buf.h"
#include "base/err.h"

struct tc_fs;

#define STORE_FILE_TEMPORARY ".new" /* the suffix of a file that is being written */

enum {
    STORE_FILE_BYTES_MAX = 4 << 20, /* fits the addresses or the histories of all stores */
};

/* Durably replace the file.
 *   Errors   TC_EIO, TC_EFULL: the file holds the old or the new content */
TC_MUST_USE tc_err store__file_save(struct tc_fs *fs, const char *dir, const char *name,
                                    struct tc_slice content);
/* Read the file and append its content to `ret_content`.
 *   Errors   TC_ENOTFOUND  no such file
 *            TC_ECORRUPT   not what was written; TC_EIO */
TC_MUST_USE tc_err store__file_load(struct tc_fs *fs, const char *dir, const char *name,
                                    struct tc_buf *ret_content);
/* Durably remove the file. A missing file is not an error. */
TC_MUST_USE tc_err store__file_remove(struct tc_fs *fs, const char *dir, const char *name);

#endif
