/* Describes one replica to the control plane. */
#ifndef TC_ENGINE_STORE_REPORT_INFO_H
#define TC_ENGINE_STORE_REPORT_INFO_H

#include "engine/store/store_private.h"

/* Return the census state that the replica's current report gives. */
struct census_state store__info_census_state(struct replica *r);

#endif
