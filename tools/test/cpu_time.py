#!/usr/bin/env python3
"""Run a command, and then print its CPU time, including that of the daemons that detach from it.

Usage: tools/test/cpu_time.py COMMAND [ARGUMENT...]
"""
import ctypes
import os
import signal
import sys

PR_SET_CHILD_SUBREAPER = 36


def main() -> int:
    ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
    command = os.posix_spawnp(sys.argv[1], sys.argv[1:], os.environ)
    signal.signal(signal.SIGINT, signal.SIG_IGN)  # the command gets the signal too, and stops its daemons
    pid = status = 0
    while pid != command:
        pid, status = os.wait()
    times = os.times()
    print(f"{times.children_user + times.children_system:.0f} s of CPU")
    return os.waitstatus_to_exitcode(status)


if __name__ == "__main__":
    sys.exit(main())
