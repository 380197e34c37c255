"""A server and its clients, for tests of private networks. The first argument names the part."""
import http.server
import os
import socket
import sys
import threading
import time
import urllib.request


def serve(word):
    """TCP 8000 greets with this instance and the caller's address, and then repeats lines. UDP 5000 answers alike, with the size."""
    me = own_address()

    def talk(client, address):
        with client, client.makefile("rb") as lines:
            try:
                client.sendall(f"{word} {me} {address}\n".encode())
                for line in lines:
                    client.sendall(line)
            except OSError:
                pass

    def answer():
        while True:
            data, sender = datagrams.recvfrom(65535)
            datagrams.sendto(f"{word} {me} {sender[0]} {len(data)}".encode().ljust(len(data)), sender)

    datagrams = socket.socket(type=socket.SOCK_DGRAM)
    datagrams.bind(("", 5000))
    threading.Thread(target=answer, daemon=True).start()
    listener = socket.create_server(("", 8000), family=socket.AF_INET6, dualstack_ipv6=True, backlog=1024)
    while True:
        client, address = listener.accept()
        threading.Thread(target=talk, args=(client, address[0].split(":")[-1]), daemon=True).start()


def pages(word):
    """HTTP with keep-alive on TCP 8000. It takes a while to answer, and dies at its stop signal."""

    class Page(http.server.BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"

        def do_POST(self):
            body = word.encode() + self.rfile.read(int(self.headers["Content-Length"]))
            time.sleep(0.1)
            self.send_response(200)
            self.send_header("Content-Length", len(body))
            self.end_headers()
            self.wfile.write(body)

    http.server.ThreadingHTTPServer(("", 8000), Page).serve_forever()


def post(*urls):
    """Keeps four requests open at each URL, until the file "enough" appears. A proxy does not repeat a POST."""

    def repeat(url):
        sent = b"x" * 5000
        while not os.path.exists("enough"):
            try:
                with urllib.request.urlopen(url, sent, 30) as response:
                    outcome = response.read().replace(sent, b" whole").decode()
            except OSError as problem:
                outcome = f"failed {problem!r}"
            os.write(1, f"{url} {outcome}\n".encode())

    for url in urls * 4:
        threading.Thread(target=repeat, args=[url]).start()


def own_address():
    with socket.socket(type=socket.SOCK_DGRAM) as probe:
        probe.connect(("10.208.0.1", 9))
        return probe.getsockname()[0]


def connect(host):
    stream = socket.create_connection((host, 8000), 10)
    lines = stream.makefile("rb")
    return stream, lines, lines.readline().decode().strip()


def exchange(host, size=1):
    stream, lines, greeting = connect(host)
    with stream, lines:
        sent = b"x" * size + b"\n"
        threading.Thread(target=stream.sendall, args=[sent]).start()
        assert lines.readline() == sent, "cut short"
    return greeting


def call(host, count="1", size="1"):
    for _ in range(int(count)):
        print(exchange(host, int(size)))


def load(host):
    """Calls until the file "enough" appears. Each call takes a while, so that some are open whenever an instance stops."""

    def one():
        try:
            stream, lines, greeting = connect(host)
            with stream, lines:
                time.sleep(0.3)
                stream.sendall(b"x\n")
                assert lines.readline() == b"x\n", "cut short"
            os.write(1, greeting.encode() + b"\n")
        except (OSError, AssertionError) as problem:
            os.write(1, f"failed {time.strftime('%X')} {problem!r}\n".encode())

    while not os.path.exists("enough"):
        threading.Thread(target=one).start()
        time.sleep(0.02)
    os.remove("enough")


def hold(host):
    """Only reads, so only a reset can end it. A file "speak" makes it send one line."""
    stream, lines, greeting = connect(host)
    stream.settimeout(None)
    print(greeting)

    def speak():
        while not os.path.exists("speak"):
            time.sleep(0.1)
        stream.sendall(b"still here\n")

    threading.Thread(target=speak, daemon=True).start()
    try:
        print(lines.readline().decode().strip() or "closed")
    except OSError:
        print("reset")


def send(host, *sizes):
    """Sends each size once, from one port that stays the same."""
    with socket.socket(type=socket.SOCK_DGRAM) as sender:
        sender.bind(("", 5555))
        sender.settimeout(3)
        for size in sizes:
            sender.sendto(b"x" * int(size), (host, 5000))
            print(sender.recv(65535).decode().strip())


def flood():
    """Asks for an outside name far more often than any program does."""
    query = bytes.fromhex("070901000001000000000000") + b"\7example\0\0\1\0\1"
    with socket.socket(type=socket.SOCK_DGRAM) as sender:
        for _ in range(30000):
            sender.sendto(query, ("127.0.0.11", 53))


def scatter(host, flows):
    """Begins so many UDP flows, none of which is answered."""
    senders = [socket.socket(type=socket.SOCK_DGRAM) for _ in range(int(flows) // 50000 + 1)]
    for sender in senders:
        for port in range(10000, 60000):
            sender.sendto(b"", (host, port))


globals()[sys.argv[1]](*sys.argv[2:])
