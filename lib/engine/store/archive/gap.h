/* Gaps in a group's archived log (docs/internals/formats/archive.md#gaps).
 *
 * With store_options.allows_archive_gaps, a replica whose log fills while the archive is down
 * counts its committed entries as archived, so that they can be trimmed. Followers learn that index
 * from the leader like any other, and a restart forgets how it came about. A replica therefore
 * trusts an index that follows a stall or a start only when the archiver has confirmed it.
 */
#ifndef TC_ENGINE_STORE_ARCHIVE_GAP_H
#define TC_ENGINE_STORE_ARCHIVE_GAP_H

#include "engine/store/store_private.h"

bool store__gap_is_allowed(const struct store *s);
/* Call this before each tick. The time for which a machine was suspended is no stall. */
void store__gap_note_pause(struct store *s, uint64_t last_tick_ns, uint64_t now_ns);
/* Drop unarchived entries if the log needs their space. */
void store__gap_tick(struct replica *r, uint64_t now_ns);
/* Return the index after which a leader continues an archive that ends below the log's base. */
uint64_t store__gap_end(const struct replica *r);
void store__gap_note_response(struct replica *r, const Tercet__Pb__SegmentReply *reply);
/* Return true if a gap is known to prevent a restore of the group's current data. */
bool store__gap_exists(const struct replica *r);
/* Return true if one may do so. The replica then keeps querying the archiver, and the cluster's
 * restore point must not advance. */
bool store__gap_is_suspected(const struct replica *r, uint64_t now_ns);

#endif
