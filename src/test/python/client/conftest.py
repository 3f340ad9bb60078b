"""One real server for all tests, and a stream for each."""

import os
import signal
import socket
import subprocess
import sys
import textwrap
import uuid
from pathlib import Path

import pytest
from relay import Relay

import tidemark
from tidemark._endpoint import httpx


@pytest.fixture(scope="session")
def root():
    return Path(__file__).resolve().parents[4]


@pytest.fixture(scope="session")
def url(root, tmp_path_factory):
    jar = os.environ.get("SERVER_JAR", root / "target/tidemark.jar")
    java = ["java", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Xmx512m", "-jar", jar]
    with socket.create_server(("127.0.0.1", 0)) as probe:
        port = probe.getsockname()[1]
    with subprocess.Popen([*java, "serve", "--port", str(port), "--data", tmp_path_factory.mktemp("data")]) as server:
        try:
            with tidemark.Client(f"http://127.0.0.1:{port}") as client:
                client.append("ready", 1)
            yield f"http://127.0.0.1:{port}"
        finally:
            server.terminate()


@pytest.fixture(autouse=True)
def _fail_instead_of_hanging():
    signal.signal(signal.SIGALRM, lambda *_: pytest.fail("the test hangs"))
    signal.alarm(90)
    yield
    signal.alarm(0)


@pytest.fixture
def client(url):
    with tidemark.Client(url) as client:
        yield client


@pytest.fixture
def stream():
    return uuid.uuid4().hex


@pytest.fixture
def api(url, stream):
    """Calls a route of the test's stream without the client."""

    def call(route="", method="GET", **request):
        response = httpx.request(method, f"{url}/v1/streams/{stream}{route}", timeout=60, **request)
        assert response.is_success, response.text
        return response.content and response.json()

    return call


@pytest.fixture
def relay(url):
    with Relay(url) as relay:
        yield relay


@pytest.fixture
def data(client):
    return lambda stream: [event.data for event in client.read(stream)]


@pytest.fixture
def program(url, stream):
    """Runs code that has `tidemark`, `url` and `stream`, and returns all its output."""

    def run(code, first=""):
        code = f"{first}\nimport tidemark\nurl, stream = {url!r}, {stream!r}\n{textwrap.dedent(code)}"
        ended = subprocess.run([sys.executable, "-c", code], capture_output=True, text=True)
        assert ended.returncode == 0, ended.stderr
        return ended.stdout + ended.stderr

    return run
