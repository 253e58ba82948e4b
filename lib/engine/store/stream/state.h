/* State that the stream submodule keeps in struct store. */
#ifndef TC_ENGINE_STORE_STREAM_STATE_H
#define TC_ENGINE_STORE_STREAM_STATE_H

#include "base/list.h"

/* The pages of the log that need a reader thread; see log_page.h. */
struct store_log_pages {
    struct tc_list queued;
    size_t count; /* queued or running */
    size_t running_count;
};

#endif
