"""The data sets of vectors.py, and the NumPy reference for their searches."""
import dataclasses
import gzip
import pathlib
import tempfile
from typing import Any

import numpy as np
from numpy.typing import NDArray

import install
from vectors_table import TAGS, TOP

type Array = NDArray[Any]
Hits = list[tuple[int, float]]  # the number and the score of each item

DEMO = pathlib.Path(__file__).resolve().parents[2] / "tools/demo"
SIDE, IDX_HEADER_BYTES = 28, 16
SHIFTS = [(0, 0), (0, 1), (1, 0), (0, -1), (-1, 0), (1, 1), (-1, -1), (1, -1), (-1, 1), (0, 2)]
RELATIVE_ERROR, ABSOLUTE_ERROR = 2e-7, 1e-12  # a score is a 32-bit float
CHUNK = 10_000


@dataclasses.dataclass(frozen=True)
class Data:
    """Item i has vectors[i] and tags[i]. No query is taken from the items. With the filter, query q matches the tag q % TAGS."""
    name: str
    distance: str
    vectors: Array
    tags: Array
    queries: Array

    def first(self, count: int) -> Data:
        return dataclasses.replace(self, vectors=self.vectors[:count], tags=self.tags[:count])

    def with_odd_items(self, replacements: Array) -> Data:
        """Return a copy in which every second item has a new vector and another tag."""
        vectors, tags = self.vectors.copy(), self.tags.copy()
        vectors[1::2], tags[1::2] = replacements, (tags[1::2] + 1) % TAGS
        return dataclasses.replace(self, vectors=vectors, tags=tags)


def random_tags(count: int) -> Array:
    return np.random.default_rng(1).permutation(count) % TAGS


def images(name: str, count: int) -> Array:
    path = install.debian("dataset-fashion-mnist") / f"usr/share/datasets/fashion-mnist/{name}-images-idx3-ubyte.gz"
    with gzip.open(path) as file:
        return np.frombuffer(file.read(IDX_HEADER_BYTES + count * SIDE * SIDE), np.uint8, offset=IDX_HEADER_BYTES).reshape(-1, SIDE * SIDE)


def shifted(vectors: Array, shift: tuple[int, int]) -> Array:
    return np.roll(vectors.reshape(-1, SIDE, SIDE), shift, axis=(1, 2)).reshape(vectors.shape)


def fashion(items: int, queries: int, times: int = 1) -> Data:
    """Return training images as items, each in `times` positions, and test images as queries."""
    originals = images("train", items)
    vectors = np.concatenate([shifted(originals, shift) for shift in SHIFTS[:times]])
    return Data("Fashion-MNIST", "EUCLIDEAN", vectors, random_tags(len(vectors)), images("t10k", queries))


def packages(count: int, queries: int) -> tuple[Data, Array]:
    """Divide the embeddings of `count` of the demo's packages into queries, items, and replacements for half of the items."""
    script = "import sys, numpy, embeddings as e; numpy.save(sys.argv[1], e.embed([e.summary(p) for p in e.sample(int(sys.argv[2]))]))"
    with tempfile.NamedTemporaryFile(suffix=".npy") as file:
        install.call(str(install.python("demo", DEMO / "requirements.txt")), "-c", script, file.name, str(count), cwd=DEMO)
        vectors = np.load(file.name)
    if len(vectors) < count:
        raise install.Missing(f"apt knows only {len(vectors)} packages; run `apt-get update`, or lower --packages")
    half = (count - queries) // 3
    return Data("Package summaries", "COSINE", vectors[:2 * half], random_tags(2 * half), vectors[-queries:]), vectors[2 * half:3 * half]


class Reference:
    """The distance from each query to each item, in doubles."""

    def __init__(self, data: Data) -> None:
        self.tags, self.distances = data.tags, np.empty((len(data.queries), len(data.vectors)))
        queries = data.queries.astype(np.float64)
        query_squares = (queries * queries).sum(axis=1, keepdims=True)
        for at in range(0, len(data.vectors), CHUNK):
            vectors = data.vectors[at:at + CHUNK].astype(np.float64)
            products, squares = queries @ vectors.T, (vectors * vectors).sum(axis=1)
            if data.distance == "COSINE":
                self.distances[:, at:at + CHUNK] = 1 - products / np.sqrt(query_squares * squares)
            else:
                self.distances[:, at:at + CHUNK] = np.sqrt(query_squares + squares - 2 * products)  # these sums are exact for pixels

    def matching(self, query: int, filtered: bool) -> Array:
        return np.where(self.tags == query % TAGS, self.distances[query], np.inf) if filtered else self.distances[query]

    def recall(self, query: int, filtered: bool, hits: Hits) -> float:
        """Return the share of the best items that were found. Any item that ties with the last of them counts."""
        distances = self.matching(query, filtered)
        best = np.partition(distances, TOP - 1)[:TOP]
        best = best[np.isfinite(best)]
        if len(best) == 0:
            return float(not hits)
        limit = best.max() * (1 + RELATIVE_ERROR) + ABSOLUTE_ERROR
        return len({item for item, _ in hits[:TOP] if distances[item] <= limit}) / len(best)

    def has_right_scores(self, query: int, filtered: bool, hits: Hits) -> bool:
        """Return whether the hits match the filter, have their true scores, and are in order."""
        scores, expected = [score for _, score in hits], self.matching(query, filtered)[[item for item, _ in hits]]
        return scores == sorted(scores) and bool(np.allclose(scores, expected, rtol=RELATIVE_ERROR, atol=ABSOLUTE_ERROR))
