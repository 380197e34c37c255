#!/usr/bin/python3
"""POST /orders stores its body as an order, and GET /orders lists the orders."""
import json
import os
import signal
import threading
from contextlib import closing
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import psycopg2


class Shop(BaseHTTPRequestHandler):
    def do_GET(self):
        if self.path == "/health":
            self.answer(200, "ok")
        else:
            self.query("select id, item from orders order by id")

    def do_POST(self):
        item = self.rfile.read(int(self.headers.get("Content-Length", 0))).decode(errors="replace")
        self.query("insert into orders (item) values (%s) returning id, item", item)

    def query(self, sql, *values):
        try:
            with closing(psycopg2.connect(os.environ["DATABASE"])) as database, database, database.cursor() as cursor:
                cursor.execute(sql, values)
                orders = [{"id": number, "item": item} for number, item in cursor]
            self.answer(200, orders)
        except psycopg2.OperationalError:
            self.answer(503, "The database is not available.")

    def answer(self, status, value):
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.end_headers()
        self.wfile.write(json.dumps(value).encode() + b"\n")


with ThreadingHTTPServer(("127.0.0.1", int(os.environ["CRUX_PORT_HTTP"])), Shop) as server:
    # At SIGTERM, finish the open requests.
    server.daemon_threads = False
    signal.signal(signal.SIGTERM, lambda *_: threading.Thread(target=server.shutdown).start())
    server.serve_forever()
