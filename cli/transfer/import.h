/* import: what the files of `tercet import` share. */
#ifndef TC_CLI_TRANSFER_IMPORT_H
#define TC_CLI_TRANSFER_IMPORT_H

#include "apiclient/client.h"
#include "table_info.h"
#include "cli/common/progress.h"
#include "transfer/find.h"
#include "transfer/rows.h"

/* ---- import_files.c: the files that the arguments mean */

struct import_file {
    struct transfer_place *place; /* NULL: standard input */
    char *name;                   /* in the place */
    char *label;                  /* for people */
    uint64_t bytes;
    uint64_t items;               /* by its manifest, or TRANSFER_ITEMS_UNKNOWN */
    char md5[TRANSFER_MD5_BYTES]; /* by its manifest; empty: unknown */
    uint64_t rows_before;         /* in the files before this one; known once it is begun */
};

struct import_files {
    struct import_file *files;
    size_t count;
    struct transfer_place **places;
    size_t place_count;
    uint64_t bytes;
    bool has_input;    /* standard input, which cannot be read again */
    char *last_folder; /* of the last place: many files of one are common */
};

/* A file, a directory, s3://BUCKET/PREFIX, or - for standard input. False: why was told. */
bool import_files_add(struct import_files *f, const char *argument,
                      const struct archive_url_env *env);
void import_files_deinit(struct import_files *f);

/* ---- import_state.c: how far it is, and which rows were bad */

/* Rows are counted from 1 in each file. Of a mark: everything up to here is done. */
struct import_at {
    size_t file;
    uint64_t row;
};

static inline int import_at_cmp(struct import_at a, struct import_at b) {
    if (a.file != b.file)
        return a.file < b.file ? -1 : 1;
    return (a.row > b.row) - (a.row < b.row);
}

struct import_state {
    struct transfer_place *place; /* of the state file */
    char state_name[512];         /* "": nothing is kept */
    const char *bad_path;
    int bad_fd;         /* negative: no row was bad yet */
    uint64_t bad_bytes; /* of that file, up to the mark */
    uint64_t bad;       /* rows up to the mark */
    uint64_t rows;      /* all up to the mark */
    struct import_at mark;
    uint64_t files_sum;    /* over names and sizes */
    struct tc_buf pending; /* bad rows behind the mark */
    struct tc_buf texts;   /* theirs, zero-ended */
};

/* bad_path: where bad rows go, borrowed; the state stands beside it. Errors are told. */
TC_MUST_USE tc_err import_state_open(struct import_state *s, const char *bad_path,
                                     const struct described *table, const struct import_files *f);
/* Take up an import that was stopped. Errors: TC_ENOTFOUND, TC_EINVAL (of other files, or none) */
TC_MUST_USE tc_err import_state_load(struct import_state *s);
/* Nothing is left of an earlier one. */
void import_state_begin(struct import_state *s);
void import_state_bad(struct import_state *s, struct import_at at, uint64_t line, const char *why);
/* How many bad rows wait for the mark. */
size_t import_state_pending(const struct import_state *s);
/* Everything up to mark is done, rows in all. Bad rows up to there are written, then the state.
 * The first few bad rows are told, and errors. */
TC_MUST_USE tc_err import_state_save(struct import_state *s, struct import_at mark, uint64_t rows,
                                     const struct import_files *f);
/* All is done: the state is removed. */
void import_state_end(struct import_state *s);
void import_state_deinit(struct import_state *s);

/* ---- import_load.c: rows into the table */

struct import_load;
/* state outlives it. */
struct import_load *import_load_new(struct client *client, const struct described *table,
                                    uint32_t connections, struct import_state *state);
void import_load_free(struct import_load *l);
/* Put an item, or delete one (a change without item); waits for room. A later row with the same key
 * is written later. False: the import cannot go on, which import_load_why tells. */
bool import_load_add(struct import_load *l, const struct transfer_record *r, struct import_at at,
                     uint64_t line);
/* Everything before `next` was added or is bad: how far all is done. */
struct import_at import_load_mark(const struct import_load *l, struct import_at next);
/* Send what is there and wait for all answers. */
bool import_load_drain(struct import_load *l);
const char *import_load_why(const struct import_load *l);

#endif
