"""What every scenario has: its load, and what it does before, in and after a run."""
import faults


class Scenario:
    RATE, NODES_PER_ZONE, SCRUBBED = 360.0, 1, True
    SLOTS, WIDE = 3, False  # keys of a table in use at a time; queries, batches and scans too
    TELLERS = 0  # clients that use transactions
    WAVE_S = 0  # busy and quiet times in turn, each so long

    def __init__(self, options):
        self.o = options

    def allows(self, fault):
        return not (self.o.no_encryption and fault == faults.keys.KeyRotation.NAME)

    def names(self):
        return [n for n in self.o.faults.split(",") if n] or [n for n in faults.ALL if self.allows(n)]

    def run(self, runner):
        raise NotImplementedError

    def figures(self, runner, run):
        return {}

    def problems(self, run):
        return []

    def prepare(self, cluster):
        """Before any daemon runs."""

    def conclude(self, run):
        """After everything was judged."""
