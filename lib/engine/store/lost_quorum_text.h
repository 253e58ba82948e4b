/* Values of RecoverReply.waits that `tercet recover` acts on. They are part of the protocol. */
#ifndef TC_ENGINE_STORE_LOST_QUORUM_TEXT_H
#define TC_ENGINE_STORE_LOST_QUORUM_TEXT_H

/* The group has diverged, and the archive holds the writes of the other side. Those writes would
 * replace entries of this replica's log. */
#define LOST_QUORUM_CONFLICT_TEXT "the archive has the other side's writes"
/* The archiver has rejected this cluster, so the archive's end says nothing about this log. */
#define LOST_QUORUM_FOREIGN_TEXT "the archive belongs to another cluster"

#endif
