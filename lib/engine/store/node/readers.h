/* Hands reads to the shell's reader threads, and resumes the work that waited for them. */
#ifndef TC_ENGINE_STORE_NODE_READERS_H
#define TC_ENGINE_STORE_NODE_READERS_H

#include "engine/store/store_private.h"

void store__readers_init(struct store *s);
void store__readers_deinit(struct store *s);
/* Run some of the parked requests and suspended tasks that can continue. */
void store__readers_resume(struct store *s);

#endif
