"""The web server of the guides to routes and to load. It answers with its index, and with the path and the user that it has got."""
import http.server, os, time

if os.path.exists("/etc/broken"):
    exit(3)


class Server(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    wbufsize = -1

    def do_GET(self):
        if self.path == "/verify":
            self.verify()
        elif self.path == "/catalog":
            self.answer(200, "a red shoe, " * 4000)
        elif self.headers["Host"] == "wiki.internal":
            self.answer(200, "ok\n")
        else:
            time.sleep(0.1 if self.path == "/slow" else 0)
            user = self.headers["Remote-User"] or self.headers["X-Forwarded-User"]
            sender = f" from {user}" if user else ""
            self.answer(200, f"instance {os.environ['CRUX_INSTANCE_INDEX']} got {self.path}{sender}\n")

    def verify(self):
        if self.headers["Cookie"] == "session=ann":
            self.answer(200, "", {"Remote-User": "ann"})
        else:
            self.answer(302, "", {"Location": "https://login.example/"})

    def answer(self, status, text, headers={}):
        self.send_response(status)
        for name, value in {"Content-Type": "text/plain", "Content-Length": len(text), **headers}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(text.encode())

    def log_message(self, *_):
        pass


http.server.ThreadingHTTPServer.request_queue_size = 128
http.server.ThreadingHTTPServer(("", int(os.environ["CRUX_PORT_HTTP"])), Server).serve_forever()
