/* One check of a stream: brings its journal, its state and its retention up to date. */
#ifndef TC_STREAMS_SERVE_CHECK_H
#define TC_STREAMS_SERVE_CHECK_H

#include "streams/serve/service_private.h"

/* Every step is a conditional write, so several daemons may check a stream at once.
 *   Errors   TC_EPENDING, TC_ESTALE  check again soon; others, as in streams/serve/service.h */
TC_MUST_USE tc_err stream__check(struct stream_task *t, struct stream *stream);
/* Make stream_maintain check the stream as soon as possible. */
void stream__request_check(struct stream_task *t, struct stream *stream);

#endif
