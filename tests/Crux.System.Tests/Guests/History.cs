using System.Diagnostics;
using Crux.System.Tests.Lab;

namespace Crux.System.Tests.Guests;

/// <summary>Runs the clients of <c>clients.py</c> outside the guests, and follows what they record.</summary>
internal sealed class History(GuestSite site, string[] clients, CancellationToken cancellationToken)
{
    public const string Database = "database",
        Store = "store",
        Exclusive = "exclusive",
        Ingress = "ingress";

    public const string CreateLog = "create table log (position bigint primary key, id text)";

    private readonly LabProcess _clients = site.Start([
        "client",
        "/usr/bin/python3",
        GuestSite.Workload("clients.py"),
        .. clients,
    ]);

    private readonly List<Operation> _operations = [];
    private long _readBytes;

    /// <summary>The clock of the operations.</summary>
    public static double Now => Stopwatch.GetTimestamp() / (double)Stopwatch.Frequency;

    /// <summary>Those of a workload so far.</summary>
    public List<Operation> Of(string workload)
    {
        Follow();
        return _operations.FindAll(it => it.Workload == workload);
    }

    /// <summary>Waits for a write or an answer that has begun after <paramref name="since"/>.</summary>
    public async Task<Operation> WhenServedAsync(string workload, double since)
    {
        Operation? served = null;
        await Eventually.HoldsAsync(
            GuestSite.Limit,
            () =>
            {
                Follow();
                served = _operations.FindLast(it => it.Workload == workload && it.Kind != "read");
                return served?.Start > since ? null : $"The {workload} does not serve.";
            },
            cancellationToken
        );
        return served!;
    }

    /// <summary>The longest time without a write or an answer, from <paramref name="since"/> to the last one.</summary>
    public TimeSpan LongestPause(string workload, double since)
    {
        List<double> ends =
        [
            since,
            .. Of(workload).Where(it => it.Kind != "read" && it.End > since).Select(it => it.End),
        ];
        ends.Sort();
        return TimeSpan.FromSeconds(ends.Zip(ends.Skip(1), (before, after) => after - before).DefaultIfEmpty().Max());
    }

    /// <summary>Compares the history of the database with the rows on the node that serves now.</summary>
    public async Task<List<string>> CheckDatabaseAsync()
    {
        var node = (await WhenServedAsync(Database, Now)).Node;
        // Before the rows are read, because the clients go on.
        var operations = Of(Database);
        var rows = (await site.SqlAsync(node, "select position, id from log")).Split('\n')[..^1];
        var stored = rows.Select(row => row.Split(' ')).ToDictionary(row => long.Parse(row[0], null), row => row[1]);
        return HistoryChecker.CheckLog(operations, stored);
    }

    /// <summary>Stops the clients for a while, or lets them go on.</summary>
    public void Pause(bool isPaused) => _clients.Signal(isPaused ? LabSignal.Stop : LabSignal.Continue);

    private void Follow()
    {
        if (_clients.HasExited)
            throw new InvalidOperationException($"The clients have ended.\n{_clients.Error}");
        if (!File.Exists(_clients.OutPath))
            return;
        using var file = new FileStream(_clients.OutPath, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
        file.Position = _readBytes;
        using var reader = new StreamReader(file);
        // The lines are ASCII, and the last may be incomplete.
        foreach (var line in reader.ReadToEnd().Split('\n')[..^1])
        {
            _operations.Add(Operation.Parse(line));
            _readBytes += line.Length + 1;
        }
    }
}
