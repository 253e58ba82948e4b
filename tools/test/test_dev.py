"""Asking ./dev for help installs and builds nothing."""

import os
import pathlib
import re
import subprocess
import tempfile
import unittest

DEV = pathlib.Path(__file__).resolve().parents[2] / "dev"


class Help(unittest.TestCase):
    def test_every_command_describes_itself_without_building(self) -> None:
        stubs = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name in ("cmake", "dpkg-query", "apt-get", "sudo", "xargs"):
            (stubs / name).write_text(f"#!/bin/sh\ntouch {stubs}/called\nexit 1\n")
            (stubs / name).chmod(0o755)
        env = {**os.environ, "PATH": f"{stubs}:{os.environ['PATH']}"}
        commands = set(re.findall(r"^  (\w+) ", subprocess.check_output([DEV, "help"], text=True), re.MULTILINE))
        self.assertIn("bench", commands)
        for command in sorted(commands):
            self.assertTrue(subprocess.check_output([DEV, command, "--help"], env=env), command)
            self.assertFalse((stubs / "called").exists(), command)


if __name__ == "__main__":
    unittest.main()
