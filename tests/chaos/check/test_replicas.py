#!/usr/bin/env python3
"""A replica may be new at the end of a run, but it must become ok. No other state is tolerated."""
import pathlib
import sys
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
from check.replicas import unhealthy  # noqa: E402

A, B = ("storage-a1", 101, 1), ("storage-b1", 101, 2)


class Replicas(unittest.TestCase):
    def test_a_new_replica_becomes_ok_or_is_removed(self):
        self.assertEqual(unhealthy([{A: "log"}, {A: "installing"}, {A: "ok", B: "log"}]), {})
        self.assertEqual(unhealthy([{A: "building"}, {}]), {})

    def test_a_replica_that_stays_new_is_reported(self):
        self.assertEqual(unhealthy([{A: "log", B: "ok"}] * 3), {A: "log"})

    def test_damage_is_reported_even_if_it_heals(self):
        self.assertEqual(unhealthy([{A: "bad page", B: "log"}, {A: "ok", B: "ok"}]), {A: "bad page"})
        self.assertEqual(unhealthy([{A: "log"}, {A: "bad page"}, {A: "ok"}]), {A: "bad page"})


if __name__ == "__main__":
    unittest.main()
