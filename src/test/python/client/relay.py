"""A proxy in front of the server. Fault model: `rule` may delay a request, respond itself, or lose the response."""

import http.client
import threading
from contextlib import closing, suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer


class Relay(ThreadingHTTPServer):
    request_queue_size = 128

    def __init__(self, url):
        super().__init__(("127.0.0.1", 0), _Handler)
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.target = url.removeprefix("http://")
        self.requests = []
        self.rule = lambda request: request.forward()
        self.reached = threading.Event()
        self.gate = threading.Event()

    def hold(self, request):
        """A rule: stays silent until the gate opens."""
        self.reached.set()
        self.gate.wait()
        request.forward()

    def __enter__(self):
        threading.Thread(target=self.serve_forever, args=(0.01,)).start()
        return self

    def __exit__(self, *_):
        self.gate.set()
        self.shutdown()
        self.server_close()


class _Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        self.body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.is_shared = self.path.startswith("/v1/events")
        self.server.requests.append(self)
        with suppress(OSError, http.client.HTTPException):
            self.server.rule(self)

    do_GET = do_PUT = do_POST

    def forward(self, lose=False, hide="", edit=None):
        with closing(http.client.HTTPConnection(self.server.target)) as server:
            del self.headers["Host"]
            server.request(self.command, self.path[self.path.index("/v1") :], self.body, dict(self.headers))
            response = server.getresponse()
            if lose:
                return
            self.send_response(response.status)
            for name, value in response.getheaders():
                if name.lower() not in ("transfer-encoding", "content-length", hide):
                    self.send_header(name, value)
            self.end_headers()
            if edit:
                self.wfile.write(edit(response.read()))
            while chunk := response.read1():
                self.wfile.write(chunk)

    def log_message(self, *_):
        pass
