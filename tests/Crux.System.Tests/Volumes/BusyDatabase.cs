using Crux.System.Tests.Lab;
using Crux.System.Tests.Running;

namespace Crux.System.Tests.Volumes;

/// <summary>A real PostgreSQL as <c>db1.0</c>, and a client that commits rows wherever it answers.</summary>
/// <remarks>The files <c>hold-start</c> and <c>hold-stop</c> in its volume delay the instance's start and its exit.</remarks>
internal sealed class BusyDatabase(RunningFlock flock)
{
    public const string Volume = "db1.0.data";

    private const string Server = """
        bin=$(ls -d /usr/lib/postgresql/*/bin | sort -V | tail -1)
        cd "${volume.data}"
        while [ -e hold-start ]; do sleep 0.1; done
        if [ ! -d cluster ]; then
          "$bin/initdb" --pgdata cluster --username shop --auth trust --no-sync --wal-segsize 1
          echo 'host all all all trust' >>cluster/pg_hba.conf
        fi
        trap 'kill -INT $!' TERM
        "$bin/postgres" -D cluster -h '*' -k "" -c shared_buffers=16MB &
        wait $! || wait $!
        while [ -e hold-stop ]; do sleep 0.1; done
        """;

    private const string List = """
        run db1 {
          exec "/bin/sh" "server.sh"
          file "server.sh" from "server.sh.in"
          port sql = 5432
          check exec "/usr/bin/pg_isready" "-h" "127.0.0.1"
          volume data
          stop signal TERM within 2m
        }
        run tail1 beside db1 {
          exec "/bin/sleep" "7400"
          volume data of db1 read-only
        }
        """;

    // It prints each row once it is committed, and "two" if a second server answers while the first still does.
    private const string Client = """
        import itertools, psycopg2, sys, time
        def connect(host):
            link = psycopg2.connect(host=host, user='shop', dbname='postgres', connect_timeout=2)
            link.autocommit = True
            return link.cursor()
        def answers(host):
            try: return connect(host)
            except psycopg2.Error: return None
        rows = itertools.count()
        for host in itertools.cycle(sys.argv[1:]):
            try:
                sql = connect(host)
                sql.execute('create table if not exists orders (id int primary key)')
                for row in rows:
                    other = row % 20 == 0 and any(answers(it) for it in sys.argv[1:] if it != host)
                    sql.execute('insert into orders values (%s)', (row,))
                    print('two' if other else row, flush=True)
                    time.sleep(0.01)
            except psycopg2.Error:
                time.sleep(0.05)
        """;

    private LabProcess _client = null!;

    private OperatorShell Shell => new(flock, flock.Asked, "/");

    private string[] Committed => _client.Out.Split('\n')[..^1];

    public static string PathOn(FulcrumHost node) => Path.Combine(node.StateDirectory, "launcher/volumes/db1.0/data");

    public async Task StartAsync()
    {
        flock.Write("server.sh.in", Server);
        await flock.CruxAsync("apply", flock.Write("db.khan", List), "--wait");
        string[] arguments = [flock.Write("client.py", Client), .. flock.Nodes.Select(node => $"{node.Host.Address}")];
        _client = flock.Asked.Host.Start("client", "/usr/bin/python3", arguments);
        await CheckAsync();
    }

    /// <summary>Waits until it takes writes, demands every committed row of it, and returns its node.</summary>
    public async Task<FulcrumHost> CheckAsync()
    {
        var before = Committed.Length;
        await Eventually.HoldsAsync(
            RunningFlock.Limit,
            () => Committed.Length > before + 10 ? null : _client.Story,
            TestContext.Current.CancellationToken
        );
        var committed = Committed;
        var home = flock.Nodes.Single(node => flock.Pids("/bin/sh server.sh", node).Count > 0);
        var rows = await Shell.RunAsync(
            $"psql -XAt -h {home.Host.Address} postgres shop -c 'select string_agg(id::text, chr(32)) from orders'"
        );
        Assert.Empty(committed.Except(rows.Trim().Split(' ')));
        return home;
    }
}
