"""The clients of a site of guests. Usage: clients.py WORKLOAD...

Each prints one line for every operation that was acknowledged:

    WORKLOAD KIND NODE START END POSITION ID

Times are seconds of CLOCK_MONOTONIC. The database and the store are used as logs: a write gets the next position,
and a read returns the highest. Each node has its own clients, so a node that serves when it must not is noticed.
"""
import http.client, itertools, json, os, socket, subprocess, sys, threading, time, urllib.request
import psycopg2

NODES = (1, 2, 3)
SHARED_ADDRESS = '10.77.0.100'
BEACON_PORT = 9000
APPEND = 'insert into log select coalesce(max(position), 0) + 1, %s from log returning position'
numbers = itertools.count()


def record(workload, kind, node, start, position=0, name='-'):
    # One system call, so that the lines of threads don't mix.
    os.write(1, f'{workload} {kind} {node} {start:.6f} {time.monotonic():.6f} {position} {name}\n'.encode())


def new_id():
    return f'{os.getpid()}.{next(numbers)}'


def use_database(node, kind, pause):
    while True:
        try:
            # The connection outlives a frozen server, so that it can see what that answers when it wakes.
            link = psycopg2.connect(host=f'10.77.0.{node}', user='shop', dbname='postgres', connect_timeout=10, sslmode='disable',
                                    keepalives_idle=1, keepalives_interval=1, keepalives_count=120, tcp_user_timeout=60_000)
        except psycopg2.Error:
            time.sleep(0.1)
            continue
        link.autocommit = True
        while not link.closed:
            start, name = time.monotonic(), new_id()
            try:
                with link.cursor() as sql:
                    if kind == 'write':
                        sql.execute(APPEND, (name,))
                    else:
                        sql.execute('select coalesce(max(position), 0) from log')
                    record('database', kind, node, start, sql.fetchone()[0], name)
            except psycopg2.Error:
                pass
            time.sleep(pause)


def use_store(node):
    def ask(kind, name, *words):
        start = time.monotonic()
        command = [os.environ['CRUX_CLI'], 'info', *words, '--json', '--host', f'10.77.0.{node}',
                   '--operator-key', os.path.expanduser('~/lab.operator')]
        done = subprocess.run(command, capture_output=True)
        if done.returncode == 0:
            record('store', kind, node, start, json.loads(done.stdout)['revision'], name)
        time.sleep(2)

    while True:
        name = new_id()
        ask('write', name, 'put', f'log/{name}', 'x')
        ask('read', '-', 'list', 'nothing/')


def use_ingress():
    while True:
        start = time.monotonic()
        request = urllib.request.Request(f'http://{SHARED_ADDRESS}/', headers={'Host': 'shop.internal'})
        try:
            with urllib.request.urlopen(request, timeout=2) as answer:
                record('ingress', 'answer', 0, start, name=answer.read().decode().strip() or '-')
        except (OSError, ValueError, http.client.HTTPException):
            pass
        time.sleep(0.5)


def hear_beacons():
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as listener:
        listener.bind(('10.77.0.254', BEACON_PORT))
        while True:
            run, (sender, _) = listener.recvfrom(100)
            record('exclusive', 'answer', sender.split('.')[-1], time.monotonic(), name=run.decode().strip())


CLIENTS = {
    'commits': [(use_database, node, 'write', 0.05) for node in NODES],
    'reads': [(use_database, node, 'read', 0.1) for node in NODES],
    'store': [(use_store, node) for node in NODES],
    'ingress': [(use_ingress,)],
    'exclusive': [(hear_beacons,)],
}
# A client that fails would leave a history without faults.
threading.excepthook = lambda failure: (threading.__excepthook__(failure), os._exit(1))
for client, *arguments in (client for workload in sys.argv[1:] for client in CLIENTS[workload]):
    threading.Thread(target=client, args=arguments).start()
