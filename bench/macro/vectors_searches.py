"""The closed loop in which vectors.py times the searches of every system.

bench_load and pgbench discard their responses. This loop keeps them, so that the recall is that of the timed searches. Requests are serialized before
a turn and responses are parsed after it.
"""
import abc
import contextlib
import dataclasses
import itertools
import statistics
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from orders import Json, percentile
from vectors_data import Hits, Reference

Send = Callable[[int], Any]  # takes the number of a query, and returns the unparsed response


@dataclasses.dataclass
class Method(abc.ABC):
    """One way in which a system answers the queries."""
    label: str
    filtered: bool
    reference: Reference

    @property
    def queries(self) -> int:
        return len(self.reference.distances)

    @abc.abstractmethod
    def connect(self, number: int) -> contextlib.AbstractContextManager[Send]:
        ...

    @abc.abstractmethod
    def parse(self, response: Any) -> Hits:
        ...


class Searches:
    """The searches of one method on a number of connections. Each turn continues the cycle through the queries."""

    def __init__(self, method: Method, connections: int) -> None:
        self.method, self.connections = method, connections
        self.ms: list[float] = []
        self.rates: list[float] = []  # of each turn
        self.seconds = self.client_seconds = 0.0
        self.responses: dict[int, Any] = {}  # the last one for each query
        self.cycle = itertools.cycle(range(method.queries))

    def run_each_query(self) -> Searches:
        self.run(iter(range(self.method.queries)), float("inf"))
        return self

    def take_turn(self, seconds: float) -> None:
        self.run(self.cycle, seconds)

    def run(self, queries: Iterator[int], seconds: float) -> None:
        def repeat(send: Send) -> None:
            while (sent := time.monotonic()) < began + seconds and (query := next(queries, None)) is not None:
                self.responses[query] = send(query)
                self.ms.append(1000 * (time.monotonic() - sent))

        with contextlib.ExitStack() as stack, ThreadPoolExecutor(self.connections) as pool:
            senders = [stack.enter_context(self.method.connect(i)) for i in range(self.connections)]
            done, cpu, began = len(self.ms), time.process_time(), time.monotonic()
            list(pool.map(repeat, senders))
            elapsed = time.monotonic() - began
            self.client_seconds += time.process_time() - cpu
        self.seconds += elapsed
        self.rates.append((len(self.ms) - done) / elapsed)

    def figures(self) -> Json:
        method = self.method
        answers = [(query, method.filtered, method.parse(response)) for query, response in self.responses.items()]
        return {"label": method.label, "filtered": method.filtered, "connections": self.connections, "searches": len(self.ms),
                "rate": statistics.median(self.rates), "rates": self.rates, "p50_ms": percentile(self.ms, 50), "p99_ms": percentile(self.ms, 99),
                "recall": round(statistics.fmean(method.reference.recall(*answer) for answer in answers), 6),
                "wrong_scores": sum(not method.reference.has_right_scores(*answer) for answer in answers),
                "client_cores": self.client_seconds / self.seconds}
