"""Bits to flip in a cluster's files. Offsets come from the tables in lib/engine/btree/format.h and lib/engine/wal/wal.h."""
import struct

from store_keys import CRC_BYTES, DEVELOPMENT_KEY, STAMP_BYTES, decrypt, load_ring

PAGE_BYTES = 16384
SUPER_READABLE_BYTES = 36


def flip(path, offset):
    """Turn one bit of a file over, in place, as rot does."""
    with open(path, "r+b") as f:
        f.seek(offset)
        byte = f.read(1)[0]
        f.seek(offset)
        f.write(bytes([byte ^ 0x10]))


def tree_path(cluster, node, gid):
    return cluster.data / node / f"replica-{gid:016x}.tree"


class Tree:
    """The newest checkpoint of a B-tree file, which may be encrypted. Its root is 0 if it has no items."""

    def __init__(self, path, root_key=DEVELOPMENT_KEY):
        self.data = path.read_bytes()
        slots = [n for n in range(2) if self.stored(n)[4:8] in (b"TCBS", b"TCBE")]
        slot = max(slots, key=lambda n: struct.unpack_from("<Q", self.stored(n), 24))
        self.keys = load_ring(path.parent, root_key) if self.stored(slot)[4:8] == b"TCBE" else None
        self.root = struct.unpack_from("<I", self.decrypted(slot, SUPER_READABLE_BYTES), 36)[0]

    def stored(self, number):
        return self.data[number * PAGE_BYTES:(number + 1) * PAGE_BYTES]

    def decrypted(self, number, readable_bytes):
        page = self.stored(number)
        if self.keys is None:
            return page
        return page[:readable_bytes] + decrypt(self.keys, b"tree", number, page[-STAMP_BYTES:], page[readable_bytes:-STAMP_BYTES])

    def page(self, number):
        page = self.decrypted(number, CRC_BYTES)
        assert page[4:8] == b"TCBP", f"page {number} is not a tree page"
        return page

    def leaves(self, number):
        """Numbers of the leaves below a page, in key order."""
        page = self.page(number)
        level, count = struct.unpack_from("<BH", page, 29)
        if level == 0:
            return [number]
        cells = [struct.unpack_from("<H", page, 48 + 8 * i + 4)[0] for i in range(count)]
        children = [struct.unpack_from("<I", page, cell)[0] for cell in cells]
        return children if level == 1 else [leaf for child in children for leaf in self.leaves(child)]


def flip_in_leaf(path, root_key=DEVELOPMENT_KEY):
    """One bit in an item of the middle leaf of the newest checkpoint; the page's number."""
    tree = Tree(path, root_key)
    assert tree.root, f"{path} has no checkpoint with items yet"
    leaves = tree.leaves(tree.root)
    number = leaves[len(leaves) // 2]
    page = tree.page(number)
    heap = struct.unpack_from("<H", page, 32)[0]
    flip(path, number * PAGE_BYTES + (heap + len(page)) // 2)
    return number


def log_entries(wal, gid):
    """(index, path, offset of the body, bytes of the body) of every record of a group's entries in a WAL folder."""
    for path in sorted(wal.glob("seg-*")):
        data = path.read_bytes()
        at = data.find(b"TREC")
        while at >= 0:
            length, group, index = struct.unpack_from("<IQQ", data, at + 12)
            kind = struct.unpack_from("<H", data, at + 56)[0]
            if at % 8 == 0 and group == gid and 0 < kind < 0x100:
                yield index, path, at + 64, length
            at = data.find(b"TREC", at + 4)
