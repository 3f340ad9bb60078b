"""The options of a client, checked once: where its server is, and how to reach it."""

import base64
import ipaddress
import os
import re
import ssl
import urllib.request
from contextlib import suppress
from functools import cached_property
from typing import TYPE_CHECKING

from ._tokens import Token, Tokens

if TYPE_CHECKING:
    import httpx as httpx
else:
    try:
        import httpx
    except ImportError:
        try:
            import httpx2 as httpx
        except ImportError:
            raise ModuleNotFoundError("tidemark needs the package httpx, or httpx2", name="httpx") from None


class Endpoint:
    """Holds no connection, so processes and event loops can share it."""

    def __init__(
        self,
        url: str | None,
        token: Token,
        retry_for: float,
        verify: ssl.SSLContext | bool,
        timeout: float | None,
        share_requests: bool,
    ) -> None:
        if url is None:
            url = os.environ.get("TIDEMARK_URL") or "http://127.0.0.1:8440"
            token = token or os.environ.get("TIDEMARK_TOKEN")
        if not re.match(r"https?://[^/]", url):
            raise ValueError("the URL must begin with http:// or https://, as in http://127.0.0.1:8440")
        if not 0 <= retry_for <= 600:
            raise ValueError("retry_for must be 0 to 600 seconds, because the server forgets older requests")
        if timeout is not None and not timeout > 0:
            raise ValueError("timeout must be above 0 seconds, or None")
        self.retry_for = retry_for
        self.timeout = timeout
        self.share_requests = share_requests
        self.tokens = Tokens(token)
        self._verify = verify
        self.known_routes: set[str] = set()
        """Tidemark has responded on these. Another program's response there is an outage, and not a wrong URL."""

        parsed = httpx.URL(url)
        self.scheme = parsed.scheme
        self.host = parsed.raw_host.decode()
        self.port = parsed.port or (443 if self.scheme == "https" else 80)
        self.netloc = parsed.netloc.decode()
        self.prefix = parsed.raw_path.decode().rstrip("/")
        # A compressed chunk could unpack to any size.
        self.headers = {"Host": self.netloc, "Accept-Encoding": "identity", "User-Agent": "tidemark-python"}
        if parsed.username or parsed.password:
            login = base64.b64encode(f"{parsed.username}:{parsed.password}".encode()).decode()
            self.headers["Authorization"] = f"Basic {login}"
        self.proxy = self._chosen_proxy()
        self.via = f" through the proxy {re.sub('//.*@', '//', self.proxy)} (see NO_PROXY)" if self.proxy else ""

    @cached_property
    def tls(self) -> ssl.SSLContext:
        if self.scheme == "http" and not self.proxy:
            return ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)  # Unused, and loading certificates is slow.
        return httpx.create_ssl_context(verify=self._verify)

    def __getstate__(self) -> dict[str, object]:
        return {name: value for name, value in vars(self).items() if name != "tls"}

    def _chosen_proxy(self) -> str | None:
        # On macOS, asking the system for its proxies can crash a forked process.
        if any(map(self._is_named_by, ("localhost", "127.0.0.0/8", "::1"))):
            return None
        proxies = urllib.request.getproxies()
        proxy = proxies.get(self.scheme) or proxies.get("all")
        if not proxy or any(map(self._is_named_by, proxies.get("no", "").lower().replace(",", " ").split())):
            return None
        # A proxy from the settings of macOS or Windows has its exceptions there.
        if not urllib.request.getproxies_environment() and urllib.request.proxy_bypass(self.host):
            return None
        return proxy if "://" in proxy else f"http://{proxy}"

    def _is_named_by(self, entry: str) -> bool:
        """An entry of NO_PROXY is `*`, a network, or a domain with an optional scheme and port."""
        with suppress(ValueError):
            return ipaddress.ip_address(self.host) in ipaddress.ip_network(entry, strict=False)
        name = re.sub(f"^({self.scheme}|all)://|(:{self.port})?/?$", "", entry).strip("[]").lstrip("*")
        return name in ("", self.host) or self.host.endswith("." + name.lstrip("."))
