"""Proxies, certificates and tokens."""

import asyncio
import errno
import inspect
import os
import socket
import ssl
import subprocess
import threading
import urllib.request

import pytest
from relay import Relay

import tidemark
from tidemark._endpoint import Endpoint

both = pytest.mark.parametrize("kind", [tidemark.Client, tidemark.AsyncClient])


def result(call):
    return asyncio.run(call) if inspect.iscoroutine(call) else call


@pytest.fixture(autouse=True)
def _without_the_machines_proxies(monkeypatch):
    for name in [name for name in os.environ if name.lower().endswith("_proxy")]:
        monkeypatch.delenv(name)


@both
def test_other_hosts_use_the_proxy_and_an_error_names_it(kind, url, relay, stream, data, monkeypatch):
    monkeypatch.setenv("HTTP_PROXY", relay.url.replace("//", "//user:secret@"))
    result(kind(url).append(stream, 1))
    result(kind("http://tidemark.invalid").append(stream, 2))
    assert [request.headers["Proxy-Authorization"] for request in relay.requests] == ["Basic dXNlcjpzZWNyZXQ="]
    assert [event.data for event in tidemark.Client("http://tidemark.invalid").read(stream)] == [1, 2]
    relay.rule = lambda request: request.send_error(502)
    with pytest.raises(tidemark.Unavailable, match=f"502 through the proxy {relay.url}"):
        result(kind("http://tidemark.invalid", retry_for=0).append(stream, 3))


def test_the_hosts_that_are_reached_directly(monkeypatch):
    monkeypatch.setenv("ALL_PROXY", "socks5://127.0.0.1:1")
    monkeypatch.setenv("NO_PROXY", "A.test, .b.test,c.test:81,192.0.2.0/25,http://d.test,2001:db8::1,")
    direct = "localhost 127.0.0.2 [::1]:8 a.test x.a.test x.b.test c.test:81 192.0.2.7 d.test [2001:db8::1]"
    for host in f"{direct} xa.test c.test 192.0.2.200 localhost.test".split():
        assert (Endpoint(f"http://{host}", None, 0, True, None, True).proxy is None) == (host in direct.split()), host


@both
def test_certificates_are_verified(kind, url, stream, data, tmp_path, monkeypatch):
    pem = tmp_path / "both.pem"
    make = "openssl req -x509 -newkey ed25519 -nodes -subj /CN=test -addext subjectAltName=IP:127.0.0.1 -keyout -"
    pem.write_bytes(subprocess.check_output(make.split()))
    tls, relay = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER), Relay(url)
    tls.load_cert_chain(pem)
    relay.socket = tls.wrap_socket(relay.socket, server_side=True)
    with relay:
        secure, trusting = relay.url.replace("http", "https"), ssl.create_default_context(cafile=pem)
        for client in (kind(secure), kind(secure.replace("127.0.0.1", "localhost"), verify=trusting)):
            with pytest.raises(tidemark.TidemarkError, match="CERTIFICATE_VERIFY_FAILED") as refused:
                result(client.append(stream, 0))
            assert (refused.value.retryable, refused.value.stored) == (False, "no")
        result(kind(secure, verify=trusting).append(stream, "x" * 500_000))
        result(kind(secure, verify=False).append(stream, 2))
        monkeypatch.setenv("SSL_CERT_FILE", str(pem))
        result(kind(secure).append(stream, 3))
    assert data(stream) == ["x" * 500_000, 2, 3]


@both
def test_an_async_token_function_and_a_login_in_the_url_are_used(kind, relay, stream):
    async def token():
        await asyncio.sleep(0)
        return "abc"

    result(kind(relay.url, token=token).append(stream, 1))
    result(kind(relay.url.replace("//", "//user:secret@")).append(stream, 2))
    assert [request.headers["Authorization"] for request in relay.requests] == ["Bearer abc", "Basic dXNlcjpzZWNyZXQ="]


@both
def test_the_cookies_of_a_load_balancer_come_back(kind, relay, stream):
    def stick(request):
        relay.rule = lambda later: later.forward()
        request.send_response(503)
        for cookie in ("node=a; Path=/", "b=1; Path=/v1", "c=1; Path=/other", "d=1; Path=/; Max-Age=0"):
            request.send_header("Set-Cookie", cookie)
        request.end_headers()

    relay.rule = stick
    result(kind(relay.url).append(stream, 1))
    assert [request.headers["Cookie"] for request in relay.requests] == [None, "b=1; node=a"]


def test_a_timeout_ends_a_lookup(monkeypatch):
    released = threading.Event()
    monkeypatch.setattr(socket, "getaddrinfo", lambda *_: released.wait() and [])
    try:
        with pytest.raises(tidemark.Unavailable, match="timeout"):
            tidemark.Client("http://tidemark.invalid", timeout=0.2).tail("s")
    finally:
        released.set()


def test_the_addresses_of_a_host_share_the_timeout(relay, stream, monkeypatch):
    class Silent(socket.socket):
        def connect(self, address):
            if address[1] == 0:
                limits_s.append(self.gettimeout())
                raise TimeoutError(errno.ETIMEDOUT, "timed out")
            super().connect(address)

    def look_up(host, *rest):
        if host != "tidemark.invalid":
            return real(host, *rest)
        return [(socket.AF_INET, socket.SOCK_STREAM, 0, "", ("127.0.0.1", port)) for port in ports]

    limits_s, real, ports = [], socket.getaddrinfo, [0] * 29 + [relay.server_port]
    monkeypatch.setattr(socket, "getaddrinfo", look_up)
    monkeypatch.setattr(socket, "socket", Silent)
    assert tidemark.Client("http://tidemark.invalid", timeout=60).append(stream, 1).count == 1
    assert len(limits_s) == 29
    assert limits_s[0] <= 60 / len(ports)


@pytest.mark.parametrize("way", ["direct", "proxy", "async"])
def test_a_follower_ends_when_its_own_process_closes_it(program, way):
    program(f"""
        import asyncio, os, socket, threading
        server, accepted = socket.create_server(("127.0.0.1", 0)), []
        address = os.environ["http_proxy"] = f"http://127.0.0.1:{{server.getsockname()[1]}}"
        def send_event():
            accepted[0].sendall(b'data: {{"id":"EVT1","cursor":"c","at":"2026-01-01T00:00:00Z","data":1}}\\n\\n')
        def serve():
            accepted.append(server.accept()[0])
            accepted[0].recv(65536)
            accepted[0].sendall(b"HTTP/1.1 200 OK\\r\\nContent-Type: text/event-stream\\r\\n\\r\\n")
            send_event()
        def fork_a_child_that_stays():
            until_our_end, held = os.pipe()
            if not os.fork():
                os.close(held)
                os.read(until_our_end, 1)
                os._exit(0)
        async def follow():
            async with tidemark.AsyncClient(address) as client:
                await anext(events := client.follow("s"))
                fork_a_child_that_stays()
                await events.aclose()
        threading.Thread(target=serve).start()
        if {way == "async"}:
            asyncio.run(follow())
        else:
            next(events := tidemark.Client(address if {way == "direct"} else "http://tidemark.invalid").follow("s"))
            if not os.fork():
                events.close()
                os._exit(0)
            os.wait()
            send_event()
            next(events)
            fork_a_child_that_stays()
            events.close()
        accepted[0].settimeout(30)
        assert accepted[0].recv(1) == b""
    """)


def test_the_system_is_not_asked_about_loopback_and_its_exceptions_hold(monkeypatch):
    def proxy_for(host):
        return Endpoint(f"http://{host}", None, 0, True, None, True).proxy

    asked = []
    monkeypatch.setattr(urllib.request, "getproxies", lambda: asked.append(1) or {"http": "http://127.0.0.1:1"})
    monkeypatch.setattr(urllib.request, "proxy_bypass", lambda host: host == "exempt.test")
    assert ([proxy_for(host) for host in ("localhost", "127.0.0.1:8", "[::1]")], asked) == ([None] * 3, [])
    assert [proxy_for("exempt.test"), proxy_for("other.test")] == [None, "http://127.0.0.1:1"]


@both
def test_a_redirect_is_named_and_not_followed(kind, relay, stream):
    def redirect(request):
        request.send_response(308)
        request.send_header("Location", relay.url.replace("//", "//user:secret@") + "/moved")
        request.end_headers()

    relay.rule = redirect
    with pytest.raises(tidemark.TidemarkError, match=f"308; it redirects to '{relay.url}/moved'") as moved:
        result(kind(relay.url).append(stream, 1))
    assert (moved.value.status, moved.value.stored, len(relay.requests)) == (308, "no", 1)


def test_a_send_without_a_token_does_not_get_the_next_users(relay, stream):
    asked = threading.Event()

    def token():
        asked.set()
        return "bob" if any(tokens.ending for tokens in watched) else ""

    client = tidemark.Client(relay.url, token=token)
    watched = [client._session.run(_tokens_of)]
    sent = client.send(stream, 1)
    asked.wait()
    client.renew_token()
    with pytest.raises(tidemark.AccessDenied, match="its token is gone"):
        sent.result()
    assert relay.requests == []


async def _tokens_of(session):
    return session.connection.endpoint.tokens


def test_a_take_that_is_answered_after_a_renewal_reaches_no_handler(relay, stream):
    user = ["ann"]
    client = tidemark.Client(relay.url, token=lambda: user[0])
    client.append_all(stream, [1])
    client.finish(stream)
    handled_as = []

    def renew_before_the_response(request):
        if request.path.endswith("/take") and user == ["ann"]:
            user[0] = "bob"
            client.renew_token()
        request.forward()

    relay.rule = renew_before_the_response
    client.consume(stream, "g", lambda _: handled_as.append(relay.requests[-1].headers["Authorization"]))
    assert handled_as == ["Bearer bob"]
