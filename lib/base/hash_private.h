/* Shared by the files of lib/base only. */
#ifndef TC_BASE_HASH_PRIVATE_H
#define TC_BASE_HASH_PRIVATE_H

#include "base/hash.h"

/* tc_hash128 for x86-64 processors with AVX2. */
struct tc_hash128 tc_hash128__avx2(struct tc_slice s, uint64_t seed);

#endif
