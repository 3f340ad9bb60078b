"""Proxies, certificates and tokens."""

import asyncio
import inspect
import os
import ssl
import subprocess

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
