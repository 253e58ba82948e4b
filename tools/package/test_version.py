"""Versions increase, however the source was obtained."""

import os
import pathlib
import shutil
import subprocess
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
NOON = 1798804800  # 2027-01-01 12:00:00 UTC


class Version(unittest.TestCase):
    def setUp(self):
        self.tree = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.shell("mkdir -p tools/package; for d in cli cmake docs lib proto services; do mkdir $d; touch $d/file; done; touch CMakeLists.txt")
        for name in ("tools/package/version.sh", "cmake/commit.txt", ".gitattributes"):
            shutil.copy(ROOT / name, self.tree / name)
        self.shell("git init -qb main; git config user.name Test; git config user.email test@localhost; git add .; git commit -qm first")

    def shell(self, script, time=NOON):
        env = {"PATH": os.environ["PATH"], "TZ": "JST-9", "GIT_COMMITTER_DATE": f"{time} -0800"}
        return subprocess.check_output(["bash", "-ec", script], cwd=self.tree, env=env, text=True).strip()

    def version_after(self, script, time=NOON):
        return self.shell(f"{script}; tools/package/version.sh --commit", time)

    def test_each_commit_is_newer_whatever_its_clock_says(self):
        commit, previous = "git commit -q --allow-empty -m next", "0.1.0"
        side = f"git checkout -qb side HEAD~; {commit}"
        for script, offset in ((commit, 0), (commit, 0), (commit, -9999), (commit, 59), (commit, 59), (side, 9999),
                               ("git checkout -q main; git merge -q --no-edit side >/dev/null", 100), (commit, 2**31), (commit, 2**31)):
            version = self.version_after(script, NOON + offset).split()[0]
            self.assertRegex(version, r"^\d+\.\d+\.[1-9]\d{13}$")  # SemVer orders such versions as dpkg does
            self.shell(f"dpkg --compare-versions {version} gt {previous}")
            previous = version

    def test_shallow_clones_and_archives_agree_with_the_clone(self):
        version = self.version_after("git commit -q --allow-empty -m next", NOON + 5)
        self.assertRegex(version, r"\.20270101120005 [0-9a-f]{7}$")
        self.assertEqual(self.version_after("git clone -q --depth 1 file://$PWD shallow; cd shallow"), version)
        self.assertEqual(self.version_after("git archive --prefix=archive/ HEAD | tar -xm; cd archive"), version)

    def test_uncommitted_changes_are_newer_than_the_commit(self):
        self.assertRegex(self.version_after("touch untracked lib/file"), r"120000 \w+$")
        self.assertRegex(self.version_after("echo >lib/file; touch -d @1 lib/file"), r"120001 \w+-dirty$")
        self.assertRegex(self.version_after(f"touch -d @{NOON + 7} lib/file"), r"120007 \w+-dirty$")
        self.assertRegex(self.version_after(f"rm cli/file; touch -d @{NOON + 9} cli"), r"120009 \w+-dirty$")

    def test_a_plain_copy_has_the_time_of_its_newest_source_file(self):
        version = self.version_after(f"rm -rf .git; find . -exec touch -d @{NOON} {{}} +; touch -d @{NOON + 60} lib/file")
        self.assertRegex(version, r"\.20270101120100 unknown$")


if __name__ == "__main__":
    unittest.main()
