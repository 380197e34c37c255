"""Takes any request over HTTPS. Its arguments are the files of its certificate and its key."""
import http.server, ssl, sys


class Receiver(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.send_response(200)
        self.send_header("Content-Length", 0)
        self.end_headers()

    do_POST = do_GET


tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
tls.load_cert_chain(*sys.argv[1:])
server = http.server.ThreadingHTTPServer(("", 443), Receiver)
server.socket = tls.wrap_socket(server.socket, server_side=True)
server.serve_forever()
