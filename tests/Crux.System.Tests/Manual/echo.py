"""Sends back each line that it gets."""
import os, socketserver


class Echo(socketserver.StreamRequestHandler):
    def handle(self):
        for line in self.rfile:
            self.wfile.write(line)


socketserver.ThreadingTCPServer(("", int(os.environ["CRUX_PORT_LINE"])), Echo).serve_forever()
