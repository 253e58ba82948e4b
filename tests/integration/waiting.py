"""Waiting in integration tests.

Wait for the condition that the test needs, with wait_for. The other functions are for tests whose subject is time itself.
Call time.sleep directly only to pace a load loop.
"""
import math
import time

# Writes are dated by the cluster's time, which can be behind a test's clock by the round trip of a heartbeat.
CLUSTER_TIME_LAG_S = 0.3


def poll(seconds, check, interval=0.1):
    """Call check() until it returns a true value or the time is up. Return its last value."""
    deadline = time.monotonic() + seconds
    while not (value := check()) and time.monotonic() < deadline:
        time.sleep(interval)
    return value


def wait_for(what, seconds, check, interval=0.1):
    """Return the first true value of check(). Fail after `seconds`, with `what` in the message."""
    value = poll(seconds, check, interval)
    assert value, f"timed out after {seconds} s waiting for: {what}"
    return value


def stays_true(what, seconds, check):
    """Fail if check() returns a false value at any time in the next `seconds`."""
    assert not poll(seconds, lambda: not check()), f"did not stay true for {seconds} s: {what}"


def let_time_pass(seconds, reason):
    """Sleep. `reason` says why the duration itself matters, so that no condition can replace it."""
    assert reason
    time.sleep(seconds)


def wait_until(timestamp):
    """Sleep until the wall clock reaches a Unix time."""
    time.sleep(max(0, timestamp - time.time()))


def wait_past_next_second(margin=CLUSTER_TIME_LAG_S):
    """Return a whole second, as a Unix time, that is at least `margin` after this call and at least `margin` before its return."""
    second = math.ceil(time.time() + margin)
    wait_until(second + margin)
    return second


def wait_for_restore_point(read_age):
    """Wait until the latest restore point is later than this call. read_age() returns its age in seconds, or None if it is unknown."""
    began = time.monotonic()

    def is_later():
        elapsed, age = time.monotonic() - began, read_age()
        return age is not None and age + 4 < elapsed  # the age is rounded, and updated every 2 s after queries of up to 1 s
    wait_for("a later restore point", 90, is_later, interval=0.3)
