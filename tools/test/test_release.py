"""The release check's verdicts, and how it resumes."""
import pathlib
import re
import tempfile
import unittest

import named_scenarios
import release
import resume


class ReleaseCheck(unittest.TestCase):
    def setUp(self):
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def check(self, **steps):
        release.run_steps(steps, self.directory, lambda: True)
        return release.print_table(steps, self.directory)

    def test_a_skip_is_not_a_pass(self):
        for output in ("chaos: skipped: it needs root", "== 3 passed, 1 skipped in 2.1s ==", "[  SKIPPED ] test_put", "1 - s3 (Skipped)"):
            self.assertFalse(self.check(step=f"echo '{output}'"))
            self.assertEqual(release.load_result(self.directory, "step").status, "SKIPPED")

    def test_a_second_run_repeats_only_what_failed_and_remembers_the_failure(self):
        self.assertFalse(self.check(first="echo cause; false", second="true"))
        self.assertTrue(self.check(first="true", second="false"))
        self.assertIn("failed earlier", release.load_result(self.directory, "first").detail)
        self.assertEqual((self.directory / "first.failed.log").read_text(), "cause\n")

    def test_a_resumed_step_repeats_only_the_files_that_failed_or_skipped_a_test(self):
        def step(failure, skip):
            script = f"echo $0 >>{self.directory}/ran; case $0 in failing) {failure};; skipping) {skip};; esac; echo $0: done"
            return f"echo passing failing skipping | xargs -n 1 tools/test/resume.py sh -c '{script}'"
        self.assertFalse(self.check(step=step("echo cause; exit 1", "echo SKIPPED one test")))
        self.assertTrue(self.check(step=step("true", "true")))
        self.assertEqual((self.directory / "ran").read_text().split(), ["passing", "failing", "skipping", "failing", "skipping"])
        self.assertEqual((self.directory / "step.log").read_text(), "(earlier run) passing: done\nfailing: done\nskipping: done\n")
        self.assertIn("cause", (self.directory / "step.failed.log").read_text())

    def test_a_failed_file_of_an_interrupted_step_is_remembered(self):
        release.run_step("tools/test/resume.py sh -c 'echo cause; false' file", self.directory / "step.log")
        self.assertTrue(self.check(step="tools/test/resume.py true file"))
        self.assertIn("failed earlier", release.load_result(self.directory, "step").detail)
        self.assertEqual((self.directory / "step.progress/file.failed").read_text(), "cause\n")

    def test_a_file_that_passed_with_other_sources_is_repeated(self):
        for before, after in (("original", "edited"), ("edited", "edited"), ("edited", "original")):
            resume.run_file(["true", "file"], self.directory, iter((before, after)).__next__)
            self.assertEqual(resume.run_file(["false", "file"], self.directory, lambda: "original"), (1, ""))

    def test_a_step_during_which_the_files_changed_does_not_count(self):
        self.assertRaises(SystemExit, release.run_steps, {"step": "true"}, self.directory, lambda: False)
        self.assertEqual(release.load_result(self.directory, "step").status, "not run")

    def test_every_step_of_dev_test_runs_in_ci_or_in_the_release_check(self):
        script = (release.ROOT / "tools/test/steps.sh").read_text()
        in_ci = " ".join(re.findall(r"^\w+_steps=\((.*)\)", script, re.M)).split()
        self.assertEqual(set(re.findall(r"^step_(\w+)\(\)", script, re.M)), {*in_ci, *release.TEST_STEPS, "background"})

    def test_every_scenario_of_the_suite_gets_new_seeds(self):
        names = named_scenarios.read_names("suite/scenario/scenario.c", "scenarios")
        self.assertEqual(set(names), {*release.SCENARIO_SEEDS, "random"})  # The seeds step runs "random".

    def test_the_scenarios_of_the_other_simulators_are_found(self):
        commands = "\n".join(named_scenarios.list_commands(7))
        for name in ("lost-quorum", "rollback", "agreement", "quick-restart"):
            self.assertIn(f"--scenario {name} --seed 7 ", commands)


if __name__ == "__main__":
    unittest.main(buffer=True)
