"""The blocking client reads the head of a response as `http.client` does."""

import http.client
import socket

import pytest

from tidemark._direct import _Incoming


def read(kind, fields):
    ours, theirs = socket.socketpair()
    with theirs:
        theirs.sendall(b"HTTP/1.1 201 Created\r\n" + fields + b"\r\n\r\n2\r\n{}\r\n0\r\n\r\n")
    with ours, kind(ours) as response:
        response.begin()
        return response.status, response.headers.items(), response.will_close, response.read()


@pytest.mark.parametrize(
    "fields",
    [
        b"content-length: 0",
        b"Content-Length: 3\r\nSet-Cookie: a=b: c \r\nset-cookie: d=e",
        b"Content-Length: 3\r\nContent-Length: 5",
        b"Content-Length: 3\r\nConnection: Close",
        b"Content-Length: 3\r\nTransfer-Encoding: chunked",
        b"Content-Length: 3\r\nVia: \xe4\r\n folded",
        b"Content-Length: -3",
        b"Via: proxy",
    ],
)
def test_a_head_means_the_same_as_in_the_standard_library(fields):
    assert read(_Incoming, fields) == read(http.client.HTTPResponse, fields)


def test_the_usual_head_needs_no_parser_for_emails(monkeypatch):
    monkeypatch.delattr(http.client, "parse_headers")
    assert read(_Incoming, b"content-length: 1") == (201, [("content-length", "1")], False, b"2")
