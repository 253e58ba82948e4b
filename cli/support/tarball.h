/* Builds a small .tar.gz file (POSIX ustar) in memory. */
#ifndef TC_CLI_SUPPORT_TARBALL_H
#define TC_CLI_SUPPORT_TARBALL_H

#include "base/buf.h"

enum {
    TARBALL_PATH_BYTES = 100, /* with the terminating NUL */
};

struct tarball {
    struct transfer_pack *pack;
    uint64_t time_s;     /* the modification time of all files */
    struct tc_buf bytes; /* complete after tarball_end; the caller frees it */
};

struct tarball tarball_begin(uint64_t time_s);
void tarball_add(struct tarball *t, const char *path, struct tc_slice content);
void tarball_end(struct tarball *t);

#endif
