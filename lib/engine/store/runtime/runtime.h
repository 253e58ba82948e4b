/* Services that every submodule uses: effects, worker jobs, the store's identity and fatal errors.
 */
#ifndef TC_ENGINE_STORE_RUNTIME_RUNTIME_H
#define TC_ENGINE_STORE_RUNTIME_RUNTIME_H

#include "engine/store/store_private.h"
#include "env/fs.h"

#define STORE_WAL_DIRECTORY "wal"

struct store_job {
    struct tc_list link;
    struct replica *r; /* NULL for a job of the store as a whole */
    bool cancelled;    /* the job never ran: `done` must only release its resources */
    void (*run)(struct store_job *j);
    void (*done)(struct store *s, struct store_job *j); /* must free the job */
};

/* ---- effect.c */
void store__reply(struct store *s, uint64_t token, tc_err err, const ProtobufCMessage *msg);
void store__reply_packed(struct store *s, uint64_t token, tc_err err, struct tc_slice payload);
void store__send(struct store *s, enum store_effect_type type, const char *addr, uint64_t after_lsn,
                 const ProtobufCMessage *msg);
/* Queue an empty STORE_SEND; the caller appends to its payload. */
struct store_effect *store__send_begin(struct store *s, const char *addr, uint64_t after_lsn);
void store__push_send(struct store *s, const Tercet__Pb__PushRequest *msg);
/* Queue rows of one global index for delivery to its groups. */
void store__index_send(struct store *s, uint64_t token, uint64_t table_id,
                       const Tercet__Pb__IndexRequest *msg);
void store__txn_send(struct store *s, uint64_t token, uint64_t table_id,
                     const Tercet__Pb__TxnRequest *msg);
/* Queue a STORE_CALL effect, taking ownership of its payload. */
void store__call_send(struct store *s, const struct store_effect *call);
void store__effects_release(struct store *s);
void store__effects_deinit(struct store *s);

/* ---- job.c */
/* Queue a job whose struct starts with store_job. */
void store__job_add(struct store *s, struct replica *r, struct store_job *j);
/* Queue a low-priority job. The worker thread receives one such job per maintenance interval. */
void store__job_add_slow(struct store *s, struct replica *r, struct store_job *j);
/* Queue a job that closes the file. This is the btree_closer of the store `user`. */
void store__job_close_take(void *user, struct tc_file *file);
void store__jobs_tick(struct store *s);
void store__jobs_cancel(struct store *s);

/* ---- identity.c */

/* Load the UUID and boot number, and record this start on disk before any message is sent. An empty
 * directory is formatted.
 *   Errors   TC_ECORRUPT  the file is damaged, or is missing although a log exists
 *            TC_EKEY      the store is encrypted, but s->ring is NULL
 *            TC_EIO, TC_EFULL */
TC_MUST_USE tc_err store__identity_load(struct store *s, const char *wal_dir);
/* Durably record that the store has a key ring, which keeps older releases from opening it.
 *   Errors   TC_EIO, TC_EFULL */
TC_MUST_USE tc_err store__identity_mark_encrypted(struct store *s);
/* Durably raise the boot number above both its current value and `seen`.
 *   Errors   TC_EIO, TC_EFULL */
TC_MUST_USE tc_err store__raise_boot(struct store *s, uint64_t seen);

/* ---- failure.c */

/* Mark the store as failed because its log can no longer be trusted. store_batch_done and
 * store_failed report this to the shell. */
void store__fail(struct store *s, const char *why);
/* Like store__fail, after a failed disk write. The failure is also recorded for the next start. */
void store__fail_write(struct store *s, const char *why);
/* Like store__fail, because a key is missing or wrong. */
void store__fail_key(struct store *s, const char *why);
/* Return true if the log's queue and segments have room for entries from peers or the archive. */
bool store__log_has_room(const struct store *s);
/* Return the number of bytes that are proposed or queued but not yet written to the log. */
uint64_t store__log_bytes_coming(const struct store *s);
/* Write a line to the trace and to the operator's log. */
void store__notify(const struct store *s, const char *text);

#endif
