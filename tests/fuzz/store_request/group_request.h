/* Sends an arbitrary GroupRequest to the leader of a small cluster that has no page cache. */
#ifndef FUZZ_GROUP_REQUEST_H
#define FUZZ_GROUP_REQUEST_H

#include <stddef.h>
#include <stdint.h>

void fuzz_group_request(const uint8_t *data, size_t size);

#endif
