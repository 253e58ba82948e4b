/* Paces the large writes of a table.
 *
 * Most of a write's cost comes after its proposal, in log writes and replication messages that
 * cannot wait for a turn. A burst of large writes would delay the other tables of three stores. A
 * table therefore proposes one window of large writes at a time, and the next one when the last
 * write is committed. Small writes never wait here.
 *
 * Two time limits keep the window from limiting throughput. It reopens if a commit is slow, as it
 * is between distant zones, and a write that has waited long goes ahead regardless.
 */
#ifndef TC_ENGINE_STORE_SCHEDULE_WINDOW_H
#define TC_ENGINE_STORE_SCHEDULE_WINDOW_H

#include "engine/store/store_private.h"

enum {
    STORE_WINDOW_BYTES = 256 << 10,
    STORE_WINDOW_WRITE_BYTES_MIN = 32 << 10,
    STORE_WINDOW_CLOSED_MS_MAX = 20,
    STORE_WINDOW_WAIT_MS_MAX = 200,
};

/* Count a new request and return true, unless it has to wait. */
bool store__window_enter(struct store_turn *turn);
/* Queue the turn of such a request when the window has room. turns_cancel removes it. */
void store__window_wait(struct store_turn *turn);
/* Record that a request has ended. It proposed the entry at `index`, or nothing if that is 0.
 * Call it before turns_cancel, because a request that still waits has no room to give back. */
void store__window_leave(const struct store_turn *turn, uint64_t index);

/* Queue the turns of the writes that may start. */
void store__windows_release(struct store *s);
/* Return the time at which store__windows_release is due without any further input. */
uint64_t store__windows_deadline_ns(const struct store *s);

#endif
