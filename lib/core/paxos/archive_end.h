/* paxos: the archive as evidence that a quorum has lost committed entries.
 *
 * Only committed entries are archived, and every quorum has a member that holds all of them. If the
 * logs of a whole quorum end below the archive's end, a member was started from an old copy of its
 * data. A leader elected by that quorum would overwrite acknowledged writes, so the replica does
 * not campaign until a member with a longer log answers (docs/internals/protocols/rollback.md).
 * FORCE is not affected: it reads the missing entries from the archive.
 */
#ifndef TC_CORE_PAXOS_ARCHIVE_END_H
#define TC_CORE_PAXOS_ARCHIVE_END_H

#include "core/paxos/paxos.h"

/* The archive of this group ends at index; 0: not known. Replaces the previous value. */
void paxos_set_archive_end(struct paxos *p, uint64_t index);
/* Return true if the last campaign was held back for that reason, and no leader was heard since. */
bool paxos_behind_archive(const struct paxos *p);
/* The same, while some voter does not answer: that voter may have the entries. */
bool paxos_awaits_voter(const struct paxos *p);
/* Return true if this log ends below the archive's end. */
bool paxos_lags_archive(const struct paxos *p);
/* While hold is set, a replica that does not lag the archive starts no campaign of its own. It
 * still promises, and takes over from a leader that resigns. */
void paxos_hold_campaigns(struct paxos *p, bool hold);

#endif
