"""Rules for a bad network that the scenarios of all clients don't reach."""

import socket
from concurrent.futures import ThreadPoolExecutor

import pytest

import tidemark


def test_a_refusal_is_read_although_the_peer_stops_reading():
    with socket.create_server(("127.0.0.1", 0)) as peer, ThreadPoolExecutor(1) as caller:
        client = tidemark.Client(f"http://127.0.0.1:{peer.getsockname()[1]}", retry_for=0, timeout=120)
        append = caller.submit(client.append, "s", bytes(16 << 20))
        with peer.accept()[0] as line:
            assert line.recv(1) == b"P"
            line.sendall(b"HTTP/1.1 413 Too Large\r\nContent-Length: 0\r\n\r\n")
            with pytest.raises(tidemark.TidemarkError) as refused:
                append.result()
    assert (refused.value.status, refused.value.stored) == (413, "no")


@pytest.mark.parametrize("status", [302, 403, 404, 408])
def test_a_proxys_status_leaves_many_streams_in_doubt(status, relay, stream, data):
    def replace(request):
        request.forward(lose=True)
        request.send_response(status)
        request.end_headers()

    relay.rule = replace
    with pytest.raises(tidemark.TidemarkError) as failed:
        tidemark.Client(relay.url, retry_for=0).append_many({stream: [1]})
    assert (failed.value.status, failed.value.stored, data(stream)) == (status, "unknown", [1])
