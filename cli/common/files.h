/* files: read and replace small configuration files. Failures are reported on standard error. */
#ifndef TC_CLI_COMMON_FILES_H
#define TC_CLI_COMMON_FILES_H

#include "base/buf.h"
#include "base/err.h"

#include <sys/types.h>

enum {
    FILES_BYTES_MAX = 1 << 20,
    FILES_PATH_BYTES = 4400,
};

struct files_owner {
    uid_t user;
    gid_t group;
    mode_t mode;
};

/* Replace the content of ret_text with the file's. A zero byte follows it, beyond its length.
 *   Errors   TC_ENOTFOUND  not reported; TC_EIO; TC_ELIMIT  it is longer than FILES_BYTES_MAX */
TC_MUST_USE tc_err files_read(const char *directory, const char *name, struct tc_buf *ret_text);
/* Atomic and durable. owner NULL: only the calling user can read the file. Errors: TC_EIO */
TC_MUST_USE tc_err files_replace(const char *directory, const char *name, struct tc_slice content,
                                 const struct files_owner *owner);
/* Copy a file to another directory, for the calling user only. Errors: those of the two above */
TC_MUST_USE tc_err files_copy(const char *from, const char *to, const char *name);
bool files_exists(const char *directory, const char *name);
/* Errors: TC_EINVAL  text, which was read from that file, has zero bytes, as UTF-16 does */
TC_MUST_USE tc_err files_check_text(const char *directory, const char *name, struct tc_buf *text);
/* Print a warning about that file for each line of conflicts. */
void files_report_conflicts(const char *directory, const char *name,
                            const struct tc_buf *conflicts);
/* Append a zero byte beyond the buffer's length, and return the buffer as a string. */
const char *files_text(struct tc_buf *text);

#endif
