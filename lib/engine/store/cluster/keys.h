/* The store's key ring, which follows the cluster's EncryptionTarget
 * (docs/internals/protocols/encryption.md).
 *
 * A root key alone changes nothing: the store creates its ring when a node directory or a request
 * to create a replica names a target. Every change is made to a copy of the ring, on a saving
 * thread, and reaches s->ring once it is durable. Only that thread and store_open call the key
 * service. After a failure the store continues with the ring that it has, and retries.
 */
#ifndef TC_ENGINE_STORE_CLUSTER_KEYS_H
#define TC_ENGINE_STORE_CLUSTER_KEYS_H

#include "engine/store/store_encryption.h"
#include "engine/store/store_private.h"

#define STORE_NO_ROOT_KEY_TEXT                                                                     \
    "the cluster encrypts its data, but this node has no root key; start it with --root-key"

/* Unwrap the ring, if the store has one. This is the first step of opening a store.
 *   Errors   those of store_open */
TC_MUST_USE tc_err store__keys_open(struct store *s, struct tc_buf *diag);
/* Make both copies of the ring equal. Call this only after the ring has decrypted the store's
 * files, because the other copy may otherwise be the right one. Errors: those of store__file_save.
 */
TC_MUST_USE tc_err store__keys_repair(struct store *s);
void store__keys_close(struct store *s);
/* Start the next change of the ring, if one is due. */
void store__keys_tick(struct store *s, uint64_t now_ns);

/* In the following functions, a NULL target means that the cluster does not encrypt. */
bool store__keys_target_valid(const Tercet__Pb__EncryptionTarget *target);
/* Raise the store's target. Errors: TC_EKEY if the store has no root key. */
TC_MUST_USE tc_err store__keys_follow(struct store *s, const Tercet__Pb__EncryptionTarget *target);
/* Check that a new replica of the group would be encrypted if it has to be.
 *   Errors   TC_EPENDING  call again after the hook `file_saved`
 *            TC_EKEY, TC_EUNAVAILABLE, TC_EFULL: the ring cannot be created at present */
TC_MUST_USE tc_err store__keys_admit_replica(struct store *s, uint64_t group_id,
                                             const Tercet__Pb__EncryptionTarget *target);
/* Return the target to pass on to other nodes. The result is borrowed. */
Tercet__Pb__EncryptionTarget *store__keys_target(const struct store *s);

/* Return false once no plain data is left. Anyone can forge a plain file, so it is then rejected
 * like one with a wrong tag. */
bool store__keys_allow_plain(const struct store *s);
/* Return true if a file may still be plain, or use an earlier generation than the newest. */
bool store__keys_may_be_outdated(const struct store *s);
/* Record what is outdated. If nothing is, all earlier generations are dropped. `is_copying`
 * means that a large file is being rewritten, which counts as progress. */
void store__keys_set_outdated(struct store *s, struct store_outdated outdated, bool is_copying);
/* Return the state for NodeInfoReply, which may be NULL. It is valid until the next input. */
Tercet__Pb__StoreEncryption *store__keys_report(struct store *s);

#endif
