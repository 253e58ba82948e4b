/* paxos_room: the buffers that hold the output of a step.
 *
 * Replicas on the same thread may share a room. The buffers then stay in the CPU cache, and idle
 * replicas need no buffers of their own. A step's output is valid until the next step of any of
 * those replicas.
 */
#ifndef TC_CORE_PAXOS_ROOM_H
#define TC_CORE_PAXOS_ROOM_H

struct paxos_room;

struct paxos_room *paxos_room_new(void);
/* Free the room after all replicas that use it have been freed. NULL is a no-op. */
void paxos_room_free(struct paxos_room *room);

#endif
