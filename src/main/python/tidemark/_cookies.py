"""The cookies of a proxy, such as a sticky load balancer. The server sets none."""

import io
from email.message import Message
from http.client import HTTPResponse
from http.cookiejar import CookieJar
from typing import cast
from urllib.request import Request as JarRequest
from urllib.response import addinfourl

from ._endpoint import Endpoint
from ._runtime import Request, Response


class Cookies:
    def __init__(self, endpoint: Endpoint) -> None:
        self._base = f"{endpoint.scheme}://{endpoint.netloc}{endpoint.prefix}"
        self._jar = CookieJar()
        self._is_used = False

    def show(self, request: Request) -> None:
        if self._is_used:
            self._jar.add_cookie_header(shown := JarRequest(self._base + request.target))
            request.headers.pop("Cookie", None)
            request.headers |= shown.unredirected_hdrs

    def keep(self, request: Request, response: Response) -> None:
        if cookies := response.cookies():
            url, headers = self._base + request.target, Message()
            for cookie in cookies:
                headers["Set-Cookie"] = cookie
            with addinfourl(io.BytesIO(), headers, url) as head:
                self._jar.extract_cookies(cast(HTTPResponse, head), JarRequest(url))
            self._is_used = True
