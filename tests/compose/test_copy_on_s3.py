"""A production cluster with its off-site copy on a real S3 server."""
import os
import subprocess

from commands import ROOT, run
from compose_cluster import PORT, Load
from production import guide


def test_restore_from_s3(site):
    (site.copy / "bucket").mkdir()
    address = f"{site.host}:{PORT + 6}"
    server = subprocess.Popen([run(ROOT / "tests/integration/s3/server.sh").strip(), "--quiet", "--port", address, "posix", site.copy],
                              env={**os.environ, "ROOT_ACCESS_KEY": "copy", "ROOT_SECRET_KEY": "copy-secret"}, stdout=subprocess.DEVNULL)
    try:
        (site.files / "files").mkdir(parents=True)
        (site.files / "files/copy-credentials").write_text("[default]\naws_access_key_id = copy\naws_secret_access_key = copy-secret\n")
        site.execute(guide("Set up")[0],
                     f"docker/cluster.sh setup --host $host --copy 's3://bucket/tercet?endpoint=http://{address}&credentials=/tls/copy-credentials'")
        site.forget_variables()
        load = Load(None, table_count=1, db=site.client(), pause=0.1)
        load.thread.start()
        site.lose_machine_and_restore(load)
        load.stop()
        assert "The drill passed." in site.execute(*guide("Rehearse a restore"))
        site.down("-v")
        site.refuses(guide("Restore")[0], "there is a newer copy")
        for command in ("cluster.sh setup", "cluster.sh apply", "compose.sh run --rm -T certificates"):
            site.refuses(f"docker/{command}", "if they were lost")
    finally:
        server.kill()
        server.wait()
