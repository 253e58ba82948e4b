/* The interface through which code that does no I/O itself reaches the system tables. */
#ifndef TC_ENGINE_SYSTEM_RECORDS_H
#define TC_ENGINE_SYSTEM_RECORDS_H

#include "base/arena.h"
#include "engine/system/system.h"

#include <string.h>

struct catalog_records {
    struct system_record *at; /* allocated in the arena, like the records' contents */
    size_t count;
    size_t cap;
};

/* The functions block, and are strongly consistent. */
struct catalog_io {
    /* Read the records whose names are in [first, last]. An empty name is no bound. After an error,
     * *ret_records is unchanged or holds some of them. */
    tc_err (*read)(void *user, const char *kind, const char *first, const char *last,
                   struct tc_arena *arena, struct catalog_records *ret_records);
    /* These two return TC_ESTALE unless the stored version is `expected`, where 0 means absent.
     * After any other error, the change may take effect, even later. */
    tc_err (*write)(void *user, const struct system_record *record, uint64_t expected);
    tc_err (*remove)(void *user, const char *kind, struct tc_slice name, uint64_t expected);
    void *user;
};

/* Read one record. If it does not exist, or after an error, *ret_record is zeroed. */
TC_MUST_USE static inline tc_err catalog_io_get(const struct catalog_io *io, const char *kind,
                                                const char *name, struct tc_arena *arena,
                                                struct system_record *ret_record) {
    struct catalog_records found = {0};
    *ret_record = (struct system_record){0};
    if (name[0] != '\0' && strlen(name) <= SYSTEM_NAME_BYTES_MAX)
        TC_TRY(io->read(io->user, kind, name, name, arena, &found));
    if (found.count > 0)
        *ret_record = found.at[0];
    return TC_OK;
}

/* For implementations of `read`: fill two empty buffers with the range of keys [start, end). */
void catalog_name_range(const char *kind, struct tc_slice first, struct tc_slice last,
                        struct tc_buf *start, struct tc_buf *end);
/* Validate an encoded item, or the items of a RangeReply, and append copies to `r`. */
TC_MUST_USE tc_err catalog_add_item(struct tc_arena *arena, struct tc_slice item,
                                    struct catalog_records *r);
TC_MUST_USE tc_err catalog_add_items(struct tc_arena *arena, struct tc_slice items,
                                     struct catalog_records *r);

#endif
