/* The captures in a table record (docs/internals/protocols/streams.md). */
#ifndef TC_SCHEMA_CAPTURE_H
#define TC_SCHEMA_CAPTURE_H

#include "proto/table.pb-c.h"

/* Return true if the table's groups must record changes for this capture. */
bool schema_wants_capture(const Tercet__Pb__TableDescriptor *d, const Tercet__Pb__Capture *c);
/* Return true if the capture is ENABLING or DISABLING. */
bool schema_capture_is_changing(const Tercet__Pb__Capture *c);
/* Return the capture with this id, or NULL. */
Tercet__Pb__Capture *schema_find_capture(const Tercet__Pb__TableDescriptor *d, uint64_t id);
/* Return the newest capture of this kind, or NULL. After `tercet restore`, an older one may still
 * be DISABLING. */
Tercet__Pb__Capture *schema_newest_capture(const Tercet__Pb__TableDescriptor *d,
                                           Tercet__Pb__CaptureKind kind);
uint64_t schema_next_capture_id(const Tercet__Pb__TableDescriptor *d, uint64_t now_ms);
void schema_disable_capture(Tercet__Pb__TableDescriptor *d, Tercet__Pb__Capture *c);
/* A stream's properties are its resource policy and its tags. Sharing copies only the pointers. */
void schema_share_properties(Tercet__Pb__Capture *to, const Tercet__Pb__Capture *from);
bool schema_same_properties(const Tercet__Pb__Capture *a, const Tercet__Pb__Capture *b);
bool schema_view_has_old(Tercet__Pb__CaptureView view);
bool schema_view_has_new(Tercet__Pb__CaptureView view);

#endif
