/* system_journal: the latest writes to the system tables, kept in memory so that autoadmin can read
 * only what has changed (docs/internals/protocols/control-plane.md).
 *
 * A position is the index and chain hash of a log entry. It means the same on every replica, so a
 * reader continues after a change of leader. It matches nothing in a log with another history, as
 * after a restore. A reader whose position is unknown or too old must read all records again.
 *
 * The module does no I/O and reads no clock. It allocates on the heap and is used by one thread.
 */
#ifndef TC_ENGINE_SYSTEM_JOURNAL_H
#define TC_ENGINE_SYSTEM_JOURNAL_H

#include "base/buf.h"
#include "base/list.h"
#include "proto/storage.pb-c.h"

enum {
    SYSTEM_JOURNAL_BYTES_MAX = 16 << 20,
    SYSTEM_JOURNAL_KEEP_MS = 120000,
    SYSTEM_JOURNAL_PAGE_BYTES = 1 << 20, /* a response ends with the entry that reaches this size */
};

struct system_position {
    uint64_t index;
    uint64_t chain;
};

struct system_journal {
    struct system_position base; /* the journal has every write after this entry */
    struct tc_list writes;       /* oldest first */
    size_t bytes;
};

void system_journal_init(struct system_journal *j, struct system_position base);
void system_journal_deinit(struct system_journal *j);
/* Append one write of the log entry `at`. `item` is empty for a deletion. */
void system_journal_add(struct system_journal *j, struct system_position at, struct tc_slice key,
                        struct tc_slice item, uint64_t now_ms);
/* Append the packed SystemChangesReply. */
void system_journal_read(const struct system_journal *j,
                         const Tercet__Pb__SystemChangesRequest *since, struct tc_buf *out);

#endif
