"""Links with delay between hosts. Debian's wirefilter delays the frames between two tap devices, because many kernels lack netem.

In a burst, wirefilter may report a packet length error and drop some frames, which TCP then sends again.
"""
import itertools
import subprocess

from net import Host

NICENESS = -10  # a busy machine must not lengthen the delay


def plug(host: Host, peer: Host) -> list[str]:
    """Route the host's packets for `peer` to a new tap device, and return the command that connects the device to a pipe."""
    device = f"wan{peer.ip.rsplit('.', 1)[1]}"
    host.run("ip", "tuntap", "add", "mode", "tap", device)
    host.run("ip", "link", "set", device, "up")
    host.run("ip", "route", "add", f"{peer.ip}/32", "dev", device, "src", host.ip)
    return host.enter("vde_plug", f"tap://{device}")


def stretch(hosts: list[Host], round_trip_ms: int) -> None:
    """Delay all traffic among the hosts until the run's namespaces end. Their traffic with the hub is not delayed."""
    for a, b in itertools.combinations(hosts, 2):
        command = ["dpipe", *plug(a, b), "=", "wirefilter", "-d", str(round_trip_ms / 2), "=", *plug(b, a)]
        subprocess.Popen(["nice", "-n", str(NICENESS), *command], stdin=subprocess.DEVNULL)
