/* Brings the store's files to the newest key generation, and finds out when the earlier ones can be
 * dropped.
 *
 * This file rewrites the descriptors. The log (engine/wal/rekey.h) and the trees
 * (snapshot/rewrite.h) replace their own files. No progress is stored, because every file records
 * its generation.
 */
#ifndef TC_ENGINE_STORE_NODE_REKEY_H
#define TC_ENGINE_STORE_NODE_REKEY_H

#include "engine/store/store_private.h"

void store__rekey_tick(struct store *s, uint64_t now_ns);
/* No save may be queued or running. */
void store__rekey_close(struct store *s);

#endif
