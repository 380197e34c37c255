"""Gives an API server on 127.0.0.1:6443 the work of a site. Usage: kubernetes.py nodes|pods NODES RACKS CERTIFICATE TOKEN

'nodes' registers fake nodes. 'pods' creates 20 pods for each node, as the lists of SiteLists.cs have instances.
It stands for the kubelets too: it reports each pod as ready once that is bound, and ends when all are.
"""
import collections, concurrent.futures, http.client, json, ssl, sys, threading, time

step, nodes, racks, certificate, token = sys.argv[1], int(sys.argv[2]), int(sys.argv[3]), *sys.argv[4:]
PODS = '/api/v1/namespaces/default/pods'
HOST, RACK = 'kubernetes.io/hostname', 'topology.kubernetes.io/zone'
READY = [{'type': 'Ready', 'status': 'True'}]
WAITING = 'spec.nodeName!%3D,status.phase%3DPending'
CALLERS = 16
tls = ssl.create_default_context(cafile=certificate)
own = threading.local()


def connect():
    return http.client.HTTPSConnection('127.0.0.1', 6443, context=tls)


def send(link, method, path, body=None):
    kind = 'application/merge-patch+json' if method == 'PATCH' else 'application/json'
    link.request(method, path, body and json.dumps(body), {'Authorization': f'Bearer {token}', 'Content-Type': kind})
    answer = link.getresponse()
    if answer.status >= 300:
        sys.exit(f'{method} {path}: {answer.status} {answer.read().decode()}')
    return answer


def call(method, path, body=None):
    if not hasattr(own, 'link'):
        own.link = connect()
    send(own.link, method, path, body).read()


def node(number):
    room = {'cpu': '64', 'memory': '256Gi', 'pods': '110'}
    return {'metadata': {'name': f'n{number}', 'labels': {HOST: f'n{number}', RACK: f'rack{number % racks}'}},
            'status': {'capacity': room, 'allocatable': room, 'conditions': READY}}


def pod(service, index, **rules):
    return {'metadata': {'name': f'{service}-{index}', 'labels': {'app': service}},
            'spec': {'containers': [{'name': 'main', 'image': 'sleep'}], **rules}}


def spread(service, count):
    rules = [{'maxSkew': 1, 'topologyKey': key, 'whenUnsatisfiable': 'ScheduleAnyway',
              'labelSelector': {'matchLabels': {'app': service}}} for key in (RACK, HOST)]
    return [pod(service, index, topologySpreadConstraints=rules) for index in range(count)]


def apart(service):
    rule = {'topologyKey': RACK, 'labelSelector': {'matchLabels': {'app': service}}}
    affinity = {'podAntiAffinity': {'requiredDuringSchedulingIgnoredDuringExecution': [rule]}}
    return [pod(service, index, affinity=affinity) for index in range(2)]


def on_node(service, number):
    # As the controller of a DaemonSet writes it.
    term = {'matchFields': [{'key': 'metadata.name', 'operator': 'In', 'values': [f'n{number}']}]}
    required = {'requiredDuringSchedulingIgnoredDuringExecution': {'nodeSelectorTerms': [term]}}
    return pod(service, number, affinity={'nodeAffinity': required})


def all_pods():
    yield from (on_node(service, number) for service in ('logs', 'metrics') for number in range(nodes))
    yield pod('ledger', 0)
    for number in range(3):
        yield from spread(f'large{number}', 2 * nodes)
    for number in range(nodes // 5):
        yield from spread(f'medium{number}', 50)
    for number in range(nodes):
        yield from apart(f'small{number}')


def register():
    for _ in range(600):
        try:
            send(connect(), 'GET', '/api/v1/namespaces/default')
            break
        except (OSError, SystemExit):
            time.sleep(0.2)
    for number in range(nodes):
        call('POST', '/api/v1/nodes', node(number))


def watch_bound():
    # The server ends a watch that falls behind. A new one begins with the pods that still wait.
    while True:
        yield from map(json.loads, send(connect(), 'GET', f'{PODS}?watch=1&resourceVersion=0&fieldSelector={WAITING}'))


def place():
    pods = list(all_pods())
    places = {}
    bound = watch_bound()
    with concurrent.futures.ThreadPoolExecutor(CALLERS) as creators, concurrent.futures.ThreadPoolExecutor(CALLERS) as kubelets:
        calls = [creators.submit(call, 'POST', PODS, it) for it in pods]
        while len(places) < len(pods):
            event = next(bound)
            if event['type'] == 'ADDED' and event['object']['metadata']['name'] not in places:
                name = event['object']['metadata']['name']
                places[name] = event['object']['spec']['nodeName']
                status = {'status': {'phase': 'Running', 'conditions': READY}}
                calls.append(kubelets.submit(call, 'PATCH', f'{PODS}/{name}/status', status))
    for done in calls:
        done.result()
    counts = collections.Counter(places.values())
    print(f'{len(places):,} pods, {min(counts.values())} to {max(counts.values())} on each of {len(counts):,} nodes')


register() if step == 'nodes' else place()
