#!/usr/bin/env python3
"""A replica may be new at the end of a run, but it must become ok. No other state is tolerated."""
import pathlib
import sys
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
from check.replicas import problems  # noqa: E402

A, B = (101, 1), (102, 2)


def of_one_node(*samples):
    return problems({"a1": sample} for sample in samples)


class Replicas(unittest.TestCase):
    def test_a_new_replica_becomes_ok_or_is_removed(self):
        self.assertEqual(of_one_node({A: "log"}, {A: "installing"}, {A: "ok", B: "log"}), [])
        self.assertEqual(of_one_node({A: "building"}, {}), [])

    def test_a_replica_that_stays_new_is_reported(self):
        self.assertEqual(of_one_node(*[{A: "log", B: "ok"}] * 3), ["a1 says of group 101: log"])

    def test_damage_is_reported_even_if_it_heals(self):
        damaged = ["a1 says of group 101: bad page"]
        self.assertEqual(of_one_node({A: "bad page", B: "log"}, {A: "ok", B: "ok"}), damaged)
        self.assertEqual(of_one_node({A: "log"}, {A: "bad page"}, {A: "ok"}), damaged)
        self.assertEqual(problems([{"b1": {B: "log"}, "a1": {A: "bad page"}}, {"b1": {B: "ok"}, "a1": {A: "ok"}}]), damaged)

    def test_a_missed_response_does_not_count_as_a_removal(self):
        for samples in ([None, {A: "log"}], [{A: "log"}, None, {A: "log"}]):
            self.assertEqual(of_one_node(*samples), ["a1 runs and does not list its replicas in /status"])

    def test_a_healthy_cluster_is_sampled_once(self):
        self.assertEqual(of_one_node({A: "ok"}, None), [])


if __name__ == "__main__":
    unittest.main()
