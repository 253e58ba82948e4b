"""Turns texts into vectors with the all-MiniLM-L6-v2 model, on the CPU. It needs the packages in requirements.txt.

    vectors = embed([summary(p) for p in sample(30000)])

The first use downloads the model from Hugging Face. Each vector is cached on disk, so a text is computed only once.
A thousand summaries take about 4 s of CPU time.
"""
import contextlib
import functools
import hashlib
import pathlib
import sqlite3
import sys
from collections.abc import Sequence

import demo
import huggingface_hub
import numpy as np
import onnxruntime
import tokenizers
from numpy.typing import NDArray

MODEL = "Xenova/all-MiniLM-L6-v2"
DIMENSIONS = 384
BATCH = 64
CACHE = pathlib.Path.home() / ".cache/tercet/embeddings/all-MiniLM-L6-v2.sqlite"


def sample(count: int | None = None) -> list[dict[str, str]]:
    """Returns `count` of the demo's packages, or all. The order is random but fixed, so a larger sample starts with a smaller one."""
    return sorted(demo.packages(), key=lambda p: hashlib.sha256(p["Package"].encode()).digest())[:count]


def summary(package: dict[str, str]) -> str:
    return (package.get("Description") or package.get("Description-en") or package["Package"]).split("\n")[0]


def download(name: str) -> str:
    """Returns the path of one of the model's files."""
    try:
        return str(huggingface_hub.hf_hub_download(MODEL, name))
    except OSError as error:
        sys.exit(f"Cannot download {MODEL} from Hugging Face: {error}")


class Model:
    def __init__(self) -> None:
        self.tokenizer = tokenizers.Tokenizer.from_file(download("tokenizer.json")).compile()
        options = onnxruntime.SessionOptions()
        options.add_session_config_entry("session.intra_op.allow_spinning", "0")  # Idle threads leave the CPU to the cluster.
        self.session = onnxruntime.InferenceSession(download("onnx/model.onnx"), options)

    def tokenize(self, text: str) -> list[int]:
        encoded = self.tokenizer.encode(text)
        return [token for token, is_real in zip(encoded.ids, encoded.attention_mask) if is_real]

    def run(self, batch: Sequence[list[int]]) -> NDArray[np.float32]:
        """Returns the mean of each text's token vectors, scaled to length 1."""
        width = max(map(len, batch))
        ids = np.array([tokens + [0] * (width - len(tokens)) for tokens in batch], dtype=np.int64)
        mask = (ids != 0).astype(np.int64)
        states = self.session.run(None, {"input_ids": ids, "attention_mask": mask, "token_type_ids": np.zeros_like(ids)})[0]
        sums = (states * mask[:, :, None]).sum(axis=1)
        return np.asarray(sums / np.linalg.norm(sums, axis=1, keepdims=True), dtype=np.float32)


@functools.cache
def model() -> Model:
    return Model()


def progress(verb: str, done: int, total: int) -> None:
    if sys.stderr.isatty() and total > 1:
        print(f"\r{verb} {done:,} of {total:,}", end="\n" if done == total else "", file=sys.stderr, flush=True)


def embed(texts: Sequence[str]) -> NDArray[np.float32]:
    """Returns a matrix with one row of DIMENSIONS numbers for each text."""
    CACHE.parent.mkdir(parents=True, exist_ok=True)
    with contextlib.closing(sqlite3.connect(CACHE, timeout=60)) as cache:
        cache.execute("CREATE TABLE IF NOT EXISTS vectors (text TEXT PRIMARY KEY, vector BLOB)")
        found = {text: row[0] for text in texts for row in cache.execute("SELECT vector FROM vectors WHERE text = ?", [text])}
        tokens = {text: model().tokenize(text) for text in texts if text not in found}
        missing = sorted(tokens, key=lambda text: len(tokens[text]))  # Texts of equal length need no padding.
        for at in range(0, len(missing), BATCH):
            batch = missing[at:at + BATCH]
            rows = [(text, vector.tobytes()) for text, vector in zip(batch, model().run([tokens[text] for text in batch]))]
            with cache:
                cache.executemany("INSERT OR IGNORE INTO vectors VALUES (?, ?)", rows)
            found.update(rows)
            progress("Embedded", at + len(batch), len(missing))
    return np.frombuffer(bytearray().join(found[text] for text in texts), dtype=np.float32).reshape(-1, DIMENSIONS)
