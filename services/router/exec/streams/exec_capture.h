/* Changes to the captures in a table record (docs/internals/protocols/streams.md). The functions
 * are pure, and follow the conventions of exec_settings.h. */
#ifndef TC_ROUTER_EXEC_CAPTURE_H
#define TC_ROUTER_EXEC_CAPTURE_H

#include "router/api/streams/api_types_streams.h"
#include "router/exec/tables/exec_table.h"
#include "schema/capture.h"

enum {
    /* Disabled Kinesis destinations that remain in the record when another one is enabled. */
    EXEC_OLD_DESTINATIONS_MAX = 8,
};

bool exec__has_changing_capture(const Tercet__Pb__TableDescriptor *d);
/* Return the StreamViewType, or NULL for an unknown view. */
const char *exec__view_name(Tercet__Pb__CaptureView view);
/* Add the stream to a description. An ACTIVE table is shown as UPDATING while its stream changes.
 */
void exec__describe_table_stream(const Tercet__Pb__TableDescriptor *d,
                                 struct api_table_description *t);

static inline bool exec__enables_stream(const struct api_stream_specification *requested) {
    return requested != NULL && requested->enabled == API_TRUE;
}

enum api_error exec__set_stream(const struct exec_settings *c,
                                const struct api_stream_specification *requested,
                                Tercet__Pb__TableDescriptor *d);
enum api_error exec__enable_destination(const struct exec_settings *c, const struct api_kinesis *in,
                                        Tercet__Pb__TableDescriptor *d);
enum api_error exec__disable_destination(const struct exec_settings *c,
                                         const struct api_kinesis *in,
                                         Tercet__Pb__TableDescriptor *d);
enum api_error exec__update_destination(const struct exec_settings *c, const struct api_kinesis *in,
                                        Tercet__Pb__TableDescriptor *d);

#endif
