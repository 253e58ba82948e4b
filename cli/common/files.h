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

/* Read a file into `ret_text`, replacing the buffer's content. A zero byte is stored after the data
 * and is not counted in the length.
 * Errors: TC_ENOTFOUND (not printed), TC_EIO, or TC_ELIMIT if the file exceeds FILES_BYTES_MAX. */
TC_MUST_USE tc_err files_read(const char *directory, const char *name, struct tc_buf *ret_text);
/* Replace a file atomically and durably. If `owner` is NULL, only the calling user can read the
 * file. Errors: TC_EIO. */
TC_MUST_USE tc_err files_replace(const char *directory, const char *name, struct tc_slice content,
                                 const struct files_owner *owner);
/* Copy a file to another directory. Only the calling user can read the copy.
 * Errors: those of files_read and files_replace. */
TC_MUST_USE tc_err files_copy(const char *from, const char *to, const char *name);
bool files_exists(const char *directory, const char *name);
/* If this process runs as root, switch to the owner of the directory, or of its nearest ancestor
 * that exists. Daemons could not read files that root creates there. */
bool files_become_owner(const char *directory);
/* Do that, and then create the directory and its missing ancestors. */
bool files_create_as_owner(const char *directory);
/* Check `text`, which was read from the named file. Returns TC_EINVAL if it contains zero bytes, as
 * a UTF-16 file does. */
TC_MUST_USE tc_err files_check_text(const char *directory, const char *name, struct tc_buf *text);
/* Print a warning about the named file for each line in `conflicts`. */
void files_report_conflicts(const char *directory, const char *name,
                            const struct tc_buf *conflicts);
/* Append a zero byte beyond the buffer's length, and return the buffer as a string. */
const char *files_text(struct tc_buf *text);

#endif
