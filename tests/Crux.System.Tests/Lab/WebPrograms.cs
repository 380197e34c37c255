namespace Crux.System.Tests.Lab;

/// <summary>The server and the clients of the ingress's story and its benchmark. They know nothing of Crux.</summary>
internal static class WebPrograms
{
    /// <summary>It dies on SIGTERM. With WORD=bad it answers 500, and still passes a TCP check.</summary>
    public const string Server = """
        import http.server, os, time
        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version = 'HTTP/1.1'
            wbufsize = -1
            def log_message(self, *_): pass
            def say(self, text):
                self.send_response(500 if os.environ['WORD'] == 'bad' else 200)
                self.send_header('Content-Length', len(text) + 1)
                self.end_headers()
                self.wfile.write(text.encode() + b'\n')
            def stream(self, head):
                self.connection.sendall(head)
                self.close_connection = True
            def do_GET(self):
                if self.path == '/headers':
                    self.say(' '.join(sorted(f'{k.lower()}={v}' for k, v in self.headers.items() if k[0] in 'XxFfH')))
                elif self.path == '/events':
                    self.stream(b'HTTP/1.1 200 OK\r\nContent-Type: text/event-stream\r\n\r\ndata: first\n\n')
                    self.rfile.read(1)
                elif self.path == '/socket':
                    self.stream(b'HTTP/1.1 101 Switching\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n\r\n')
                    for line in self.rfile:
                        self.connection.sendall(line)
                else:
                    time.sleep(1 if self.path == '/slow' else 0)
                    self.say(os.environ['WORD'] + ('' if self.path in ('/', '/slow') else ' ' + self.path))
            def do_POST(self):
                left = size = int(self.headers['Content-Length'])
                while left:
                    left -= len(self.rfile.read(min(left, 1 << 20))) or 1 / 0
                self.say(str(size) if self.path == '/size' else os.environ['WORD'])
        http.server.ThreadingHTTPServer.request_queue_size = 128
        http.server.ThreadingHTTPServer(('', int(os.environ['CRUX_PORT_HTTP'])), Handler).serve_forever()
        """;

    /// <summary>Each path in its arguments gets a client that keeps its connection. It prints every answer, until the file "done" exists.</summary>
    public const string Load = """
        import http.client, os, ssl, sys, threading, time
        def call(path):
            client = http.client.HTTPSConnection(sys.argv[1], context=ssl._create_unverified_context(), timeout=60)
            while not os.path.exists('done'):
                try:
                    client.request(*(('POST', '/', 'x') if path == 'POST' else ('GET', path)))
                    answer = client.getresponse()
                    line = f'{answer.status} {answer.read().decode().strip()}'
                except Exception as problem:
                    line = repr(problem)
                    client.close()
                os.write(1, line.encode() + b'\n')
                time.sleep(0.02)
        for path in sys.argv[2:]:
            threading.Thread(target=call, args=[path]).start()
        """;

    /// <summary>Reads the first event of a stream that stays open, and has a line repeated over an upgraded connection.</summary>
    public const string Streams = """
        import socket, ssl
        def ask(head):
            plain = socket.create_connection(('10.77.0.1', 443), 30)
            stream = ssl._create_unverified_context().wrap_socket(plain, server_hostname='shop.internal').makefile('rwb', 0)
            stream.write(head + b'Host: shop.internal\r\n\r\n')
            while stream.readline().strip(): pass
            return stream
        events = ask(b'GET /events HTTP/1.1\r\n')
        print([events.readline() for _ in range(2)][1].decode(), end='')
        both = ask(b'GET /socket HTTP/1.1\r\nUpgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Version: 13\r\n'
                   b'Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n')
        both.write(b'echo\n')
        print(both.readline().decode(), end='')
        """;

    /// <summary>Opens more connections than one client may, and sends half a head on each. It says whether they are limited, and when all are closed.</summary>
    public const string Flood = """
        import resource, select, socket, time
        resource.setrlimit(resource.RLIMIT_NOFILE, (2048, 2048))
        poll, held = select.poll(), []
        for _ in range(1100):
            try:
                client = socket.create_connection(('10.77.0.1', 80))
                client.send(b'GET / HTTP/1.1\r\n')
                held.append(client)
                poll.register(client, select.POLLIN)
            except ConnectionError:
                pass
        def still_open(): return len(held) - len(poll.poll(0))
        until = time.time() + 5
        while still_open() > 1024 and time.time() < until: time.sleep(0.05)
        print('limited' if still_open() <= 1024 else 'unlimited', flush=True)
        while still_open(): time.sleep(0.2)
        print('closed')
        """;
}
