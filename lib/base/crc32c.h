/* CRC-32C (Castagnoli, RFC 3720), the checksum used for all records, pages and frames. */
#ifndef TC_BASE_CRC32C_H
#define TC_BASE_CRC32C_H

#include "base/slice.h"

/* Extend the checksum `crc` over `data`. Pass 0 to start, or the result of the previous call. */
uint32_t tc_crc32c(uint32_t crc, const void *data, size_t len);
/* The software implementation. It is always compiled so that tests can compare the hardware
 * implementation with it. */
uint32_t tc_crc32c_portable(uint32_t crc, const void *data, size_t len);

#endif
