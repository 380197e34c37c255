using Crux.Bench.Placement;
using Crux.System.Tests.Application;
using Crux.System.Tests.Lab;

namespace Crux.Bench.Compose;

/// <summary>The shop on one engine, with two replicas of its app, while customers place orders.</summary>
/// <param name="up">The engine's command that applies the project, and returns when all is ready.</param>
internal sealed class RunningShop(IComposeEngine engine, string up)
{
    private const string Site = "http://10.77.0.1";

    private const string Prepare = """
        sed -i -E 's/^  (static|uploads):$/& {x-crux: shared}/; s/^  app:$/&\n    deploy: {replicas: 2}/' compose.yaml
        printf '%s\n' TAG=1 DB_PASSWORD=pear REPORTING_PASSWORD=plum REDIS_PASSWORD=fig SECRET_KEY=lime >.env
        """;

    /// <summary>So many orders in a row must succeed before a change has ended.</summary>
    private const int QuietOrders = 20;

    private int _passwords;

    public async Task StartAsync(CancellationToken cancellationToken)
    {
        foreach (var (index, (tag, build)) in ShopImages.All.Index())
        {
            build(engine.Directory.In($"shop-image{index}"));
            await engine.AddImageAsync($"shop-image{index}", tag, cancellationToken);
        }
        await ComposeRuns.FinishAsync(
            engine.Start($"cp -r {ShopImages.Sources}/shop .; cd shop\n{Prepare}\n{up}"),
            cancellationToken
        );
    }

    public Task<ShopChange> DeployAsync(int version, CancellationToken cancellationToken) =>
        MeasureAsync($"sed -i 's/^TAG=.*/TAG={version}/' .env; {up}", cancellationToken);

    /// <param name="psql">The engine's command that runs psql in the database's container, with standard input.</param>
    public Task<ShopChange> ChangePasswordAsync(string psql, CancellationToken cancellationToken)
    {
        var password = $"quince{++_passwords}";
        return MeasureAsync(
            $"sed -i 's/^DB_PASSWORD=.*/DB_PASSWORD={password}/' .env; echo \"alter role shop password '{password}'\" | {psql}; {up}",
            cancellationToken
        );
    }

    /// <summary>Runs a script in the project's folder, under load.</summary>
    public async Task<ShopChange> MeasureAsync(string script, CancellationToken cancellationToken)
    {
        var load = engine.Start($"exec python3 {ShopImages.Sources}/load.py {Site}");
        await UntilQuietAsync(load, since: 0, cancellationToken);
        var began = Order.Now;
        var milliseconds = await ComposeRuns.TimeAsync(() => engine.Start($"cd shop; {script}"), cancellationToken);
        await UntilQuietAsync(load, Order.Now, cancellationToken);
        load.Signal(LabSignal.Kill);
        var orders = Order.ReadAll(load.Out).FindAll(order => order.End >= began);
        var failed = orders.FindAll(order => order.HasFailed);
        var outage = failed.Count == 0 ? 0 : failed.Max(order => order.Start) - failed.Min(order => order.Start);
        Console.WriteLine(
            $"      {milliseconds:F0} ms; {failed.Count} of {orders.Count} orders failed within {outage:F1} s"
        );
        return new(milliseconds, orders.Count, failed.Count, outage * 1_000);
    }

    private static Task<TimeSpan> UntilQuietAsync(LabProcess load, double since, CancellationToken cancellationToken) =>
        Eventually.HoldsAsync(
            PlacementContest.Limit,
            () =>
                Order.ReadAll(load.Out).TakeLast(QuietOrders).Count(order => order.Start > since && !order.HasFailed)
                == QuietOrders
                    ? null
                    : $"Orders fail.\n{load.Story}",
            cancellationToken
        );
}
