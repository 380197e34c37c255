using Crux.System.Tests.Running;

namespace Crux.System.Tests.Ingress;

/// <summary>A store that answers each request with a recorded HTTP response, while it drains.</summary>
public sealed class StoredResponseTests
{
    private const string Store = """
        import socket, sys, threading, time
        stored = b'HTTP/1.1 200 OK\r\nDate: Fri, 08 Jan 2027 14:00:00 GMT\r\nContent-Length: 0\r\n\r\n'
        http = b'GET / HTTP/1.1\r\nHost: store\r\n\r\n'
        def serve(client):
            while client.recv(999): client.sendall(stored)
        def is_whole(client, request):
            client.sendall(request)
            return client.recv(999) == stored
        if sys.argv[1] == 'serve':
            listener = socket.create_server(('', 5300))
            while True: threading.Thread(target=serve, args=[listener.accept()[0]], daemon=True).start()
        def connect(host, port, first):
            client = socket.create_connection((host, port))
            assert is_whole(client, first)
            return client
        others = {
            'name': (connect('store', 5300, b'GET key\n'), b'GET key\n'),
            'local port': (connect('127.0.0.1', 9000, b'GET key\n'), http),
            'route': (connect('10.77.0.1', 7001, http), http),
        }
        pools = [connect('store', 5300, http), connect('127.0.0.1', 9000, http)]
        print('connected', flush=True)
        # Once the real HTTP connections have been asked to close, the others have had their chance to be edited.
        while any([is_whole(pool, http) for pool in pools]): time.sleep(0.05)
        print('changed:', [name for name, (client, request) in others.items() if not is_whole(client, request)])
        """;

    private const string List = """
        ingress on all
        run store1 {
          exec "/usr/bin/python3" "store.py" "serve"
          file "store.py" from "store.py"
          network private
          port line = 5300
          check tcp on line
          drain within 1m
          route tcp 7001 to line
        }
        run caller1 {
          exec "/bin/sleep" "inf"
          file "store.py" from "store.py"
          network private
          uses store1 as store
          uses store1 as 127.0.0.1:9000
        }
        """;

    [Fact]
    public async Task Only_a_connection_that_speaks_HTTP_is_edited_and_a_TCP_route_never()
    {
        Assert.SkipUnless(OperatorShell.IsMachinesRoot, "Private networks need the machine's root.");
        await using var flock = await RunningFlock.CreateAsync(1);
        var shell = new OperatorShell(flock, flock.Nodes[0], flock.Flock.Lab.Directory.FullName);
        WebSite.StartNode(flock.Nodes[0]);
        flock.Write("store.py", Store);
        flock.Write("store.khan", List);
        await shell.UntilAsync("crux flock seal --solo");
        await shell.UntilAsync("crux apply store.khan --wait");
        await shell.UntilAsync("echo GET | nc.openbsd -w 1 10.77.0.1 7001 | grep Date");

        var said = await shell.RunAsync(
            """
            crux exec caller1 -- python3 store.py call >said &
            until grep -q connected said; do kill -0 $!; sleep 0.1; done
            crux restart store1 >/dev/null
            wait $!; cat said
            """
        );

        Assert.Equal("connected\nchanged: []\n", said);
    }
}
