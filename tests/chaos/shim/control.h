/* control: the shared memory page through which the chaos harness controls the shim in a daemon.
 *
 * Both sides map a file of CHAOS_CONTROL_BYTES, whose path is in the environment variable
 * TERCET_CHAOS_CONTROL. The harness (tests/chaos/control.py) writes the settings; the shim reads
 * them and updates a counter. Every field has 8 bytes in native byte order, without padding.
 *
 * `sequence` is a seqlock: a writer makes it odd, changes fields, and makes it even again. A reader
 * of several fields retries if it has changed.
 */
#ifndef TC_TESTS_CHAOS_CONTROL_H
#define TC_TESTS_CHAOS_CONTROL_H

#include <stdatomic.h>
#include <stdint.h>

enum {
    CHAOS_CONTROL_BYTES = 4096,
};

struct chaos_control {
    _Atomic uint64_t sequence;
    _Atomic uint64_t write_delay_us; /* before each pwrite */
    _Atomic uint64_t sync_delay_us;  /* before each fsync, fdatasync */
    _Atomic uint64_t write_errno;    /* 0: writes succeed */
    _Atomic uint64_t sync_errno;
    _Atomic uint64_t read_errno;
    _Atomic uint64_t chance_ppm; /* probability that a call gets the delay or error */
    _Atomic int64_t realtime_offset_ns;
    _Atomic int64_t monotonic_offset_ns; /* also CLOCK_MONOTONIC_RAW and _COARSE */
    _Atomic int64_t boottime_offset_ns;
    _Atomic int64_t rate_ppm;     /* drift of all clocks since rate_base_ns */
    _Atomic int64_t rate_base_ns; /* in real CLOCK_BOOTTIME */
    _Atomic uint64_t given;       /* number of calls that the shim delayed or failed */
};

#endif
