/* The format of audit records, and the file that receives them. */
#ifndef TC_ROUTER_AUDIT_PRIVATE_H
#define TC_ROUTER_AUDIT_PRIVATE_H

#include "router/audit/audit.h"

/* audit_format.c: each function appends one line. */
const char *audit__kind_name(enum audit_kind kind);
void audit__format(struct tc_buf *out, const char *node, uint64_t wall_ms,
                   const struct audit_record *r);
void audit__format_loss(struct tc_buf *out, const char *node, uint64_t wall_ms,
                        enum audit_kind kind, uint64_t count);

/* audit_file.c. The functions log their errors. */
struct audit__file {
    const char *path;
    struct daemon_log *log;
    int fd;       /* -1 until the file is opened */
    bool is_torn; /* the last line was written in part */
    /* If not 0, the time after which a write no longer waits for the reader of a pipe. */
    _Atomic uint64_t deadline_ns;
};
/* Make fd refer to the file that has the path now. On failure, the previous file stays open. */
TC_MUST_USE tc_err audit__file_open(struct audit__file *f);
TC_MUST_USE tc_err audit__file_write(struct audit__file *f, struct tc_slice line);
void audit__file_close(struct audit__file *f);

#endif
