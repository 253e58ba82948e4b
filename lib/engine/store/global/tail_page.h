/* Makes the response of a GroupTail from a page of the log (stream/log_page.h). */
#ifndef TC_ENGINE_STORE_GLOBAL_TAIL_PAGE_H
#define TC_ENGINE_STORE_GLOBAL_TAIL_PAGE_H

#include "engine/store/global/op.h"

/* Respond now or later. The entry after the tail's position must be applied and not trimmed.
 *   Errors   those of store__log_page_respond_take */
TC_MUST_USE tc_err store__tail_page_respond(struct global_op *op);

#endif
