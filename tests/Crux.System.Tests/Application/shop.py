"""The shop's application: a web server, a worker, a migration, and the collection of its static files."""
import os
import signal
import socket
import sys
import threading
import time
from contextlib import closing
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from urllib.parse import urlsplit

import psycopg2

VERSION = Path("/version").read_text().strip()


def sql(query):
    with closing(psycopg2.connect(os.environ["DATABASE_URL"], connect_timeout=2)) as connection:
        with connection, connection.cursor() as cursor:
            cursor.execute(query)
            return cursor.fetchone()[0] if cursor.description else None


def redis(command):
    """Returns the last line of the answer."""
    url = urlsplit(os.environ["REDIS_URL"])
    with socket.create_connection((url.hostname, url.port), timeout=5) as connection:
        connection.sendall(f"AUTH {url.password}\r\n{command}\r\nQUIT\r\n".encode())
        return connection.makefile().read().split()[-2]


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        self.answer(lambda: f"Shop {VERSION} has {sql('select count(*) from orders')} orders")

    def do_POST(self):
        self.answer(order)

    def answer(self, work):
        try:
            code, text = 200, work()
        except (psycopg2.Error, OSError) as problem:
            code, text = 500, str(problem)
        self.send_response(code)
        self.end_headers()
        self.wfile.write(f"{text}\n".encode())

    def log_message(self, *_):
        pass


def order():
    number = sql("insert into orders default values returning id")
    Path(f"/srv/media/{number}.txt").write_text(f"Order {number}\n")
    redis(f"LPUSH invoices {number}")
    return number


def serve():
    server = ThreadingHTTPServer(("", 8000), Handler)
    server.daemon_threads = False
    signal.signal(signal.SIGTERM, lambda *_: threading.Thread(target=server.shutdown).start())
    server.serve_forever(poll_interval=0.05)
    server.server_close()


def worker():
    stopping = threading.Event()
    signal.signal(signal.SIGTERM, lambda *_: stopping.set())
    while not stopping.is_set():
        try:
            number = redis("BRPOP invoices 0.2")
        except OSError:
            time.sleep(0.2)
            continue
        if number.isdigit():
            Path(f"/srv/media/{number}.invoice").write_text(f"Invoice {number}\n")


def migrate():
    sql("create table if not exists orders (id serial)")
    sql(f"alter table orders add column if not exists since_{VERSION} text")
    print(f"Migrated to {VERSION}")


def collectstatic():
    Path("/srv/static/version.txt").write_text(f"{VERSION}\n")


{"serve": serve, "worker": worker, "migrate": migrate, "collectstatic": collectstatic}[sys.argv[1]]()
