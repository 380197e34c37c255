namespace Crux.Bench.Load;

/// <summary>The server and the clients of the benchmark. They know nothing of Crux, and count instances in <c>/proc</c>.</summary>
internal static class LoadPrograms
{
    /// <summary>It answers with its pid, after 50 or 200 ms, or after 10 ms of work. It dies on SIGTERM. Its argument only names it.</summary>
    public const string Server = """
        import os, socket, _thread, time

        def serve(client):
            with client, client.makefile('rb') as lines:
                for first in lines:
                    while lines.readline().strip():
                        pass
                    if b'/work' in first:
                        until = time.thread_time() + 0.01
                        while time.thread_time() < until:
                            pass
                    else:
                        time.sleep(0.2 if b'/long' in first else 0.05)
                    client.sendall(b'HTTP/1.1 200 OK\r\nContent-Length: 10\r\n\r\n%10d' % os.getpid())

        listener = socket.create_server(('', int(os.environ['CRUX_PORT_HTTP'])), backlog=128)
        while True:
            _thread.start_new_thread(serve, (listener.accept()[0],))
        """;

    /// <summary>Its arguments are the name of a function, and services. All requests are POST, which no proxy may repeat.</summary>
    public const string Client = """
        import glob, http.client, random, sys, threading, time

        calls, failures = [], []

        def connect():
            return http.client.HTTPConnection('10.77.0.1', timeout=70)

        def call(client, service, path='/'):
            calls.append(1)
            try:
                client.request('POST', path, headers={'Host': f'{service}.internal'})
                answer = client.getresponse()
                body = answer.read()
                if answer.status == 200:
                    return body
                failures.append(answer.status)
            except OSError as problem:
                failures.append(problem)
                client.close()

        def count(service):
            found = 0
            for path in glob.glob('/proc/[0-9]*/cmdline'):
                try:
                    found += open(path, 'rb').read().endswith(f'server.py\0{service}\0'.encode())
                except OSError:
                    pass
            return found

        def until(holds, pause):
            limit = time.time() + 60
            while not holds():
                if time.time() > limit:
                    raise TimeoutError()
                time.sleep(pause)

        def clients(number, service, path='/', period=0):
            stop = threading.Event()
            def loop():
                client = connect()
                time.sleep(random.random() * period)
                while not stop.is_set():
                    began = time.time()
                    call(client, service, path)
                    time.sleep(max(0, began + period - time.time()))
            threads = [threading.Thread(target=loop, daemon=True) for _ in range(number)]
            for thread in threads:
                thread.start()
            return lambda: (stop.set(), [thread.join() for thread in threads])

        def rise(service, each, wanted, *kind):
            stop = clients(each, service, *kind)
            time.sleep(3 + random.random())
            assert count(service) == 1
            began, stop_more = time.time(), clients(9 * each, service, *kind)
            until(lambda: count(service) >= wanted, 0.1)
            print('seconds', time.time() - began)
            stop_more(), stop()

        # Nine instances are within the tolerance of the target.
        def requests(service):
            rise(service, 4, 9, '/long')

        def cpu(service):
            rise(service, 1, 2, '/work', 0.25)

        # The pauses close in on the moment at which the service falls asleep, and then stay around it.
        def sleep(service):
            pause, last, cycles = 3, call(connect(), service), 0
            while cycles < 10:
                time.sleep(pause + random.uniform(-0.5, 0.5))
                answer = call(connect(), service)
                pause += 0.1 if answer == last else -0.1
                cycles, last = cycles + (answer != last), answer
            print('cycles', cycles)

        def scale(service):
            stop = clients(1, service)
            for cycle in range(10):
                stop_more = clients(4, service)
                until(lambda: count(service) == 2, 1)
                time.sleep(1)
                stop_more()
                until(lambda: count(service) == 1, 1)
                print('cycles 1')
            stop()

        import concurrent.futures
        with concurrent.futures.ThreadPoolExecutor(len(sys.argv)) as pool:
            list(pool.map(globals()[sys.argv[1]], sys.argv[2:]))
        print(f'calls {len(calls)}\nfailures {len(failures)} {failures[:5]}')
        """;
}
