"""Starts, asks and stops the processes of the cluster in the sandbox."""
import difflib
import http.client
import json
import os
import re
import socket
import ssl
import subprocess
import time
from pathlib import Path
from typing import Any, Callable

import sandbox
from sandbox import ROOT

NODES = ROOT / "cl/nodes"
IDENTITY = ROOT / "cl/operator/identity"
EXPECTED = ROOT / "expected"
PASSPHRASE = f"--passphrase-file {ROOT}/pass"
HOSTS = {"l1": "127.10.11.44", "l4": "127.10.11.48", "d1": "127.50.4.4"}
PORTAL_HOST = "127.10.11.86"
S3_PORT = 9000
BUCKET = (f"s3://frozen/d1 --endpoint http://127.0.0.1:{S3_PORT}"
          f" --credentials {ROOT}/s3/key")
PATIENCE_SECONDS = 600
# The optimising compiler costs more than it saves in so short a run, and
# performance data is filed by process ids, which sandboxes have in common.
JAVA_OPTIONS = ["-XX:TieredStopAtLevel=1", "-XX:-UsePerfData"]


class Failure(Exception):
    """The product did not do what was expected."""


def require(condition: object, otherwise: str) -> None:
    if not condition:
        raise Failure(otherwise)


def require_equal(what: str, frozen: list[str], restored: list[str]) -> None:
    difference = list(difflib.unified_diff(
        frozen, restored, "backed up", "restored", n=0, lineterm=""))
    require(not difference, "\n".join([f"{what} differs:", *difference[:20]]))


def includes(now: object, then: object) -> bool:
    """Whether two JSON values are equal, but for fields added since."""
    if isinstance(now, dict) and isinstance(then, dict):
        return all(includes(now.get(key), then[key]) for key in then)
    if isinstance(now, list) and isinstance(then, list):
        return len(now) == len(then) and all(map(includes, now, then))
    return now == then


def listens(host: str, port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex((host, port)) == 0


class Api:
    """One connection to the REST API of a node, as the operator."""

    def __init__(self, node: str) -> None:
        tls = ssl.create_default_context(cafile=IDENTITY / "ca.pem")
        tls.load_cert_chain(IDENTITY / "cert.pem", IDENTITY / "key.pem")
        self.connection = http.client.HTTPSConnection(
            HOSTS[node], 8443, context=tls, timeout=PATIENCE_SECONDS)

    def text(self, path: str, body: object = None) -> str:
        """Sends a GET, or a POST if there is a body."""
        self.connection.request(
            "POST" if body else "GET", path,
            json.dumps(body) if body else None,
            {"Content-Type": "application/json"})
        answer = self.connection.getresponse()
        text = answer.read().decode()
        require(answer.status < 300, f"{path}: {answer.status} {text}")
        return text

    def json(self, path: str, body: object = None) -> Any:
        return json.loads(self.text("/api/v1" + path, body))


class Cluster:
    """The cluster below ROOT, run by the programs of one built checkout."""

    def __init__(self, checkout: Path) -> None:
        self.checkout = checkout
        self.running: dict[str, subprocess.Popen[bytes]] = {}
        self.began = time.monotonic()
        self.environment = os.environ | {
            "HOLDFAST_NO_BUILD": "1",
            "HOLDFAST_NO_AOT": "1",
            "HOLDFAST_CONTEXT": f"{ROOT}/cl/operator/context.json",
        }

    def say(self, text: str) -> None:
        print(f"[{time.monotonic() - self.began:4.0f} s] {text}")

    def run(self, command: str, *more: str, exit_code: int = 0) -> str:
        """Runs `holdfast COMMAND MORE...`, and returns what it prints."""
        done = subprocess.run(
            [self.checkout / "holdfast", *command.split(), *more],
            env=self.environment, stdin=subprocess.DEVNULL, text=True,
            capture_output=True, timeout=PATIENCE_SECONDS)
        said = f"holdfast {command}\n{done.stdout}{done.stderr}"
        with open(sandbox.logs() / "commands.log", "a") as log:
            log.write(f"$ {said}")
        require(done.returncode == exit_code,
                f"exit code {done.returncode}: {said}")
        return done.stdout

    def start(self, name: str, *command: str | Path) -> None:
        options = {"HOLDFAST_JAVA_OPTS": " ".join(JAVA_OPTIONS)}
        with open(sandbox.logs() / f"{name}.log", "ab") as log:
            self.running[name] = subprocess.Popen(
                command, env=self.environment | options,
                stdin=subprocess.DEVNULL,
                stdout=log, stderr=subprocess.STDOUT)

    def start_program(self, name: str, program: str, config: Path) -> None:
        holdfast = self.checkout / "holdfast"
        self.start(name, holdfast, program, "--config", config)

    def start_nodes(self, *nodes: str) -> None:
        for node in nodes:
            self.start_program(node, "server", NODES / node / "node.yml")

    def await_nodes(self, *nodes: str) -> None:
        for node in nodes:
            self.wait(f"node {node}", lambda: Api(node).json("/status"))

    def start_agents(self, *agents: str) -> None:
        for agent in agents:
            config = ROOT / "cl/agents" / agent / "agent.json"
            self.start_program(agent, "agent", config)

    def await_agents(self, *agents: str) -> None:
        for agent in agents:
            log = sandbox.logs() / f"{agent}.log"
            self.wait(agent, lambda: " listens on " in log.read_text())

    def start_portal(self) -> None:
        self.start_program("portal", "portal", ROOT / "portal/portal.yml")

    def start_s3(self) -> None:
        """Starts S3Proxy, which the build fetches for tests and drills."""
        home = os.environ.get("JAVA_HOME")
        self.start(
            "s3", f"{home}/bin/java" if home else "java", "-Xmx256m",
            "-XX:+UseSerialGC", *JAVA_OPTIONS,
            "-jar",
            self.checkout / "libs/object-store/target/server/s3proxy.jar",
            "--properties", ROOT / "s3/server.properties")
        self.wait("the S3 server", lambda: listens("127.0.0.1", S3_PORT))

    def stop(self, *names: str) -> None:
        stopping = [self.running.pop(name) for name in names]
        for process in stopping:
            process.terminate()
        for process in stopping:
            process.wait(PATIENCE_SECONDS)

    def wait(self, what: str, is_done: Callable[[], object]) -> None:
        """Repeats `is_done` until it is true; fails if a process ends."""
        deadline = time.monotonic() + PATIENCE_SECONDS
        last = ""
        while True:
            try:
                if is_done():
                    return
            except (Failure, OSError, http.client.HTTPException) as error:
                last = f"; last: {error}"
            self.require_running()
            require(time.monotonic() < deadline,
                    f"waited {PATIENCE_SECONDS} s for {what}{last}")
            time.sleep(1)

    def require_running(self) -> None:
        for name, process in self.running.items():
            if process.poll() is not None:
                log = (sandbox.logs() / f"{name}.log").read_text()
                lines = re.findall(r"(?m)^\S.*", log)
                raise Failure("\n".join([f"{name} has ended:", *lines[-5:]]))

    def await_sync(self, leader: str = "l1") -> None:
        def is_in_sync() -> bool:
            status = Api(leader).json("/status")
            return status["replication"] == "SYNC" and all(
                store["reachable"] for store in status["stores"])
        self.wait("both sites in SYNC", is_in_sync)

    def await_idle(self, leader: str = "l1") -> None:
        self.wait("the end of all jobs",
                  lambda: not Api(leader).json("/jobs?state=OPEN"))

    def await_bucket(self) -> None:
        """Waits until the bucket has all that the store of d1 has."""
        empty = r"(?m)^holdfast_bucket_waiting_bytes\S* 0(\.0)?$"
        self.wait("the upload to the bucket",
                  lambda: re.search(empty, Api("d1").text("/metrics")))

    def await_protected(self, pieces: list[str]) -> None:
        def are_protected() -> bool:
            return set(pieces) == {
                piece["piece"] for piece in Api("l1").json("/pieces")
                if piece["protection"] == "DR_PROTECTED"}
        self.wait("all backups listed as DR_PROTECTED", are_protected)

    def verify_mbr(self, store: Path, backups: int) -> None:
        report = self.run(f"verify-mbr --mbr {NODES}/d1/mbr.json"
                          f" --store {store} --pieces {backups} {PASSPHRASE}")
        require("PASSED" in report, report)
        self.say("MBR and passphrase open every backup at DR")

    def back_up(self, client: str) -> str:
        """Makes a backup, and returns its id once both sites have it."""
        job = self.run(f"backup {client} --wait-for dr-data --json")
        return str(json.loads(job)["piece"])
