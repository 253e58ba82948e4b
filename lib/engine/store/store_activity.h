/* The report from which autoadmin builds its heat history (proto/heat.proto). */
#ifndef TC_ENGINE_STORE_ACTIVITY_H
#define TC_ENGINE_STORE_ACTIVITY_H

#include "base/buf.h"

struct store;

/* Append a packed ActivityReply, and start the next interval. */
void store_take_activity(struct store *s, struct tc_buf *out);

#endif
