"""Machines, an S3 server and an operator's workstation, in the namespaces that run.sh has created."""
import os
import pathlib
import shutil
import signal
import subprocess
import tempfile

from commands import run, wait_for

S3_HOST, S3_IP, S3_KEY_ID, S3_SECRET = "s3.example.org", "10.0.0.254", "tercetkey", "tercetsecret"
EDGE_HOST, EDGE_IP = "db.example.org", "10.0.0.9"  # the machine with HAProxy and Prometheus


class Machine:
    def __init__(self, work, ip):
        number = ip.rsplit(".", 1)[1]
        self.ip, self.root, self.name = ip, work / ip / "root", f"machine{number}"
        for directory in ("root", "upper", "work"):
            (work / ip / directory).mkdir(parents=True)
        image = os.environ["TERCET_EDGE_IMAGE" if ip == EDGE_IP else "TERCET_IMAGE"]
        layers = f"lowerdir={work}/shared:{image},upperdir={work / ip}/upper,workdir={work / ip}/work"
        run("mount", "-t", "overlay", "overlay", "-o", layers, self.root)
        run("ip", "netns", "add", self.name)
        run("ip", "link", "add", f"v{number}", "master", "hub", "up", "type", "veth", "peer", "name", "eth0", "netns", self.name)
        for command in (f"address add {ip}/24 dev eth0", "link set lo up"):
            run("ip", "-n", self.name, *command.split())
        self.cgroups = work / "cgroup"
        self.power_on()

    def power_on(self):
        run("ip", "-n", self.name, "link", "set", "eth0", "up")
        cgroup = tempfile.mkdtemp(prefix=self.name, dir=self.cgroups)
        with (self.root.parent / "console").open("a") as console:
            self.container = subprocess.Popen(
                ["sh", "-c", f'echo $$ >{cgroup}/cgroup.procs && exec "$@"', "sh", "systemd-nspawn", "--boot", "--quiet", "--register=no",
                 "--keep-unit", "--console=pipe", "--resolv-conf=off", "--link-journal=no", f"--machine={self.name}", f"--directory={self.root}",
                 f"--network-namespace-path=/run/netns/{self.name}"],
                stdin=subprocess.DEVNULL, stdout=console, stderr=console, env={**os.environ, "SYSTEMD_NSPAWN_UNIFIED_HIERARCHY": "1"})

    def power_off(self):
        """Simulate a power failure: peers get neither a response nor a connection reset."""
        run("ip", "-n", self.name, "link", "set", "eth0", "down")
        for pid in pathlib.Path(f"/proc/{self.container.pid}/task/{self.container.pid}/children").read_text().split():
            os.kill(int(pid), signal.SIGKILL)  # the machine's init process; the kernel then kills the others
        self.container.wait(30)


class Datacenter:
    def __init__(self, work):
        self.work, self.home, self.machines = work, work / "workstation", {}
        run("mount", "-t", "tmpfs", "tmpfs", work)
        run("mount", "-t", "tmpfs", "tmpfs", "/run")
        run("mount", "-t", "cgroup2", "cgroup2", "/sys/fs/cgroup")
        self.cgroup = pathlib.Path(f"/sys/fs/cgroup/{work.name}")
        self.cgroup.mkdir()
        (work / "cgroup").symlink_to(self.cgroup)
        for command in ("link set lo up", "link add hub type bridge", f"address add {S3_IP}/24 dev hub", "link set hub up"):
            run("ip", *command.split())
        self.share("etc/hosts", f"127.0.0.1 localhost\n{S3_IP} {S3_HOST}\n{EDGE_IP} {EDGE_HOST} monitor.example.org\n")
        run("mount", "--bind", work / "shared/etc/hosts", "/etc/hosts")
        self.prepare_workstation()
        self.start_s3()

    def share(self, path, text):
        """Add a file to every machine."""
        file = self.work / "shared" / path
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)

    def prepare_workstation(self):
        programs = self.work / "package/usr/bin"
        self.home.mkdir()
        shutil.copy(os.environ["TERCET_PACKAGE"], self.home)
        run("dpkg-deb", "-x", os.environ["TERCET_PACKAGE"], self.work / "package")
        run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", self.work / "ssh-key")
        self.share("root/.ssh/authorized_keys", (self.work / "ssh-key.pub").read_text())
        (self.work / "ssh-config").write_text(f"IdentityFile {self.work}/ssh-key\nStrictHostKeyChecking no\nUserKnownHostsFile /dev/null\n"
                                              "LogLevel error\nBatchMode yes\nConnectTimeout 20\nKexAlgorithms curve25519-sha256\n")
        for name in ("ssh", "scp"):
            (programs / name).write_text(f'#!/bin/sh\nexec /usr/bin/{name} -F {self.work}/ssh-config "$@"\n')
            (programs / name).chmod(0o755)
        self.env = {"PATH": f"{programs}:/usr/bin:/bin", "HOME": str(self.home), "S3_KEY_ID": S3_KEY_ID, "S3_SECRET": S3_SECRET}

    def start_s3(self):
        key, certificate = self.work / "s3.key", self.work / "s3.crt"
        run("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-keyout", key, "-out", certificate, "-days", "2",
            "-subj", f"/CN={S3_HOST}", "-addext", f"subjectAltName=DNS:{S3_HOST}")
        self.share("etc/ssl/certs/ca-certificates.crt", certificate.read_text())
        self.buckets = self.work / "s3"
        for bucket in ("tercet-archive", "dumps", "unrelated"):
            (self.buckets / bucket).mkdir(parents=True)
        with (self.work / "s3.log").open("w") as log:
            self.s3 = subprocess.Popen([os.environ["TERCET_S3_SERVER"], "--quiet", "--port", f"{S3_IP}:443", "--cert", certificate, "--key", key,
                                        "posix", self.buckets], env={"ROOT_ACCESS_KEY": S3_KEY_ID, "ROOT_SECRET_KEY": S3_SECRET}, stdout=log, stderr=log)

    def boot(self, *ips):
        """Boot the machines. A machine that has run before keeps its disk."""
        for ip in ips:
            if ip in self.machines:
                self.machines[ip].power_on()
            else:
                self.machines[ip] = Machine(self.work, ip)
        for ip in ips:
            wait_for(f"{ip} has booted", 60, lambda ip=ip: self.ssh(ip, "true").returncode == 0)

    def shell(self, script):
        return subprocess.run(["bash", "-e", "-o", "pipefail", "-c", script], cwd=self.home, env=self.env, stdin=subprocess.DEVNULL,
                              capture_output=True, text=True, timeout=600)

    def ssh(self, ip, command):
        return subprocess.run(["ssh", f"root@{ip}", command], env=self.env, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=300)

    def logs(self):
        running = [m for m in self.machines.values() if m.container.poll() is None]
        consoles = [f"== {ip}\n{(self.work / ip / 'console').read_text()[-1000:]}" for ip in self.machines]
        command = "journalctl -u 'tercet@*' -o cat | grep -v -e level=info -e 'peer down' | tail -15"
        return "\n".join(consoles + [f"== {m.ip}\n{self.ssh(m.ip, command).stdout}" for m in running])

    def close(self):
        for machine in self.machines.values():
            if machine.container.poll() is None:
                machine.power_off()
        self.s3.kill()
        self.s3.wait()
        for directory, _, _ in os.walk(self.cgroup, topdown=False):
            os.rmdir(directory)
        run("umount", "--recursive", "--lazy", self.work)
