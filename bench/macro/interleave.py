"""Runs several programs in short alternating slices, so that only one of them runs at a time.

The speed of a shared machine changes by a third from one second to the next. Programs that alternate many times a second see the same speeds,
which makes it possible to compare their costs to within a few percent.
"""
import random
import signal
import subprocess
import time

# The length of a slice is random, so that the slices do not fall into step with the timers of a daemon.
SLICE_SECONDS = (0.05, 0.15)


def run_interleaved(commands: list[list[str]]) -> list[subprocess.CompletedProcess[str]]:
    """Runs the commands until all of them have exited. Their output must fit into a pipe, because it is read only at the end."""
    processes: list[subprocess.Popen[str]] = []
    try:
        for command in commands:
            processes.append(subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True))
            processes[-1].send_signal(signal.SIGSTOP)
        while running := [process for process in processes if process.poll() is None]:
            seconds = random.uniform(*SLICE_SECONDS)
            for process in running:
                process.send_signal(signal.SIGCONT)
                time.sleep(seconds)
                process.send_signal(signal.SIGSTOP)
    finally:
        for process in processes:
            process.kill()
    outputs = [process.communicate() for process in processes]
    return [subprocess.CompletedProcess(process.args, process.returncode, *output) for process, output in zip(processes, outputs, strict=True)]
