/* The handlers of item and range requests (request/park.h), for reads that run again. */
#ifndef TC_ENGINE_STORE_SERVE_HANDLERS_H
#define TC_ENGINE_STORE_SERVE_HANDLERS_H

#include "engine/store/request/park.h"

store_handler store__serve_item;  /* takes an ItemRequest */
store_handler store__serve_range; /* takes a RangeRequest */

#endif
