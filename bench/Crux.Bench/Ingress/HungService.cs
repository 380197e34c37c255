using Crux.Bench.Placement;

namespace Crux.Bench.Ingress;

/// <summary>What a service that accepts and never answers costs another on its node.</summary>
internal sealed class HungService(IngressLab lab)
{
    public static readonly string Story =
        $"For the last figure, {Requests:N0} requests wait for a service that never answers. "
        + "Each node has one of its instances, and its ingress has a third of them. "
        + "The nginx instance gets requests through another node's ingress and a tunnel, on 8 connections that pause for 5 ms. "
        + $"Medians of {ProgramsContest.Rounds} runs of {Seconds} s, before and meanwhile.";

    private const int Requests = 10_000,
        Seconds = 3;

    // On another port, it says how many connections it has.
    private const string Server = """
        import resource, socket, threading
        resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
        held = []
        def tell():
            teller = socket.create_server(('', 5205))
            while True:
                with teller.accept()[0] as caller:
                    caller.send(b'%d' % len(held))
        threading.Thread(target=tell).start()
        listener = socket.create_server(('', 5204), backlog=1024)
        while True:
            if (connection := listener.accept()[0]).recv(1):
                held.append(connection)
        """;

    // It sends 50 at a time until the instances have so many, from enough addresses to stay below a client's limit.
    // On SIGTERM, it prints how many still wait.
    private const string Clients = """
        import resource, select, signal, socket, sys, time
        resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
        def ask(node):
            with socket.create_connection((f'10.77.0.{node}', 5205)) as teller:
                return int(teller.recv(9))
        def count():
            return ask(1) + ask(2) + ask(3)
        first, clients, answers = count(), [], select.poll()
        while first + len(clients) < int(sys.argv[1]):
            clients.append(socket.create_connection(('127.0.0.1', 80), source_address=(f'127.1.0.{len(clients) // 500 + 1}', 0)))
            clients[-1].send(b'GET / HTTP/1.1\r\nHost: hung.internal\r\n\r\n')
            answers.register(clients[-1], select.POLLIN)
            while len(clients) % 50 == 0 and count() < first + len(clients):
                time.sleep(0.01)
        while count() < first + len(clients):
            time.sleep(0.01)
        signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
        print('ready', flush=True)
        signal.sigwait([signal.SIGTERM])
        print('waiting', len(clients) - len(answers.poll(0)), flush=True)
        """;

    private const string List = """
        run hung1 on all {
          exec "/usr/bin/python3" "hung.py"
          file "hung.py" from "hung.py"
          port http = 5204
          route "http://hung.internal"
        }
        """;

    private const string Pauses = """
        function delay() return 5 end
        function done(summary, latency) print("slowest " .. latency:percentile(99)) end
        """;

    public async Task<Row> CompareAsync()
    {
        await Task.WhenAll(
            lab.WriteAsync("hung.py", Server),
            lab.WriteAsync("clients.py", Clients),
            lab.WriteAsync("pauses.lua", Pauses)
        );
        await lab.ApplyAsync("hung", List);
        await MeasureOnceAsync();
        var atRest = await MeasureAsync();
        var nodes = lab.Flock.Nodes.Count;
        for (var host = 0; host < nodes; host++)
        {
            var start =
                $"python3 clients.py {Requests * (host + 1) / nodes} >clients{host} 2>&1 & echo $! >clients{host}.pid";
            await lab.OnAsync(host, $"{start}; until grep -q ready clients{host}; do kill -0 $!; sleep 0.1; done");
        }
        var meanwhile = await MeasureAsync();
        var counts = await lab.OnAsync(
            0,
            "kill $(cat clients?.pid); for file in clients?; do until grep waiting $file; do sleep 0.1; done; done"
        );
        var waiting = IngressLab.Number(counts, @"^waiting (\d+)");
        return new(
            $"a neighbour's 99th percentile, while a service hangs with {waiting:N0} open requests",
            ProgramsContest.Ratio((meanwhile, atRest), "at rest", "µs"),
            "<= 2.0x",
            waiting == Requests && meanwhile <= 2 * atRest
        );
    }

    private async Task<double> MeasureAsync()
    {
        List<double> times = [];
        while (times.Count < ProgramsContest.Rounds)
            times.Add(await MeasureOnceAsync());
        return ProgramsContest.Median(times);
    }

    private async Task<double> MeasureOnceAsync()
    {
        var url = $"https://{lab.Flock.Nodes[1].Host.Address}/";
        var output = await lab.LoadAsync(2, $"-c 8 -d {Seconds} -s pauses.lua -H 'Host: h0.shop.internal' {url}");
        return IngressLab.Number(output, @"^slowest (\d+)");
    }
}
