"""Check that a deployed web console can reach the routers and the other daemons."""
import json
import subprocess
import tempfile


def check_console(port, key="tercet", secret="tercet-local-secret", enter=lambda *command: command):
    """`enter` returns a command line that runs its arguments where the console's port is on the loopback address."""
    with tempfile.NamedTemporaryFile() as cookies:
        def request(path, *options):
            command = enter("curl", "--silent", "--show-error", "--fail-with-body", "--noproxy", "*", "--max-time", "30",
                            "--cookie", cookies.name, "--cookie-jar", cookies.name, *options, f"http://127.0.0.1:{port}{path}")
            done = subprocess.run(command, capture_output=True, text=True)
            assert done.returncode == 0, done
            return done.stdout

        assert "Tercet" in request("/")
        session = json.loads(request("/api/session", "--json", json.dumps({"accessKeyId": key, "secretAccessKey": secret})))
        token = ("--header", f"X-CSRF-Token: {session['csrfToken']}")
        assert "TableNames" in request("/api/dynamodb/ListTables", *token, "--json", "{}")
        daemons = json.loads(request("/api/views/health", *token))["daemons"]
        assert {d["role"] for d in daemons if d["state"] == "ready"} >= {"storage", "router", "autoadmin", "console"}, daemons
