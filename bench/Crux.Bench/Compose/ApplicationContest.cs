using Crux.Bench.Placement;
using Crux.System.Tests.Lab;

namespace Crux.Bench.Compose;

/// <summary>Changes the same application with Crux and with Docker Compose, while customers use it.</summary>
internal static class ApplicationContest
{
    private const int Rounds = 3;

    public static Bench Bench { get; } =
        new(
            "application",
            "A shop of nginx, two replicas of a Python app, a migration, two workers, PostgreSQL and Redis, on one node of Crux and on Debian's Docker with Docker Compose. "
                + $"Ten orders arrive each second. Times are the medians of {Rounds} rounds. [The method](../README.md#an-application-beside-docker) has the details.",
            RunAsync
        );

    private static async Task<IReadOnlyList<Row>> RunAsync(CancellationToken cancellationToken)
    {
        if (!DockerEngine.IsInstalled)
            throw new InvalidOperationException(
                "Docker or Docker Compose is missing. 'bench/run application' unpacks both."
            );
        var (deploys, rollbacks, passwords) = await MeasureCruxAsync(cancellationToken);
        var (theirDeploys, theirPasswords) = await MeasureDockerAsync(cancellationToken);

        var outages = (
            Ours: MedianOf(passwords, it => it.OutageMilliseconds),
            Theirs: MedianOf(theirPasswords, it => it.OutageMilliseconds)
        );
        var times = (Back: MedianOf(rollbacks, it => it.Milliseconds), Forth: MedianOf(deploys, it => it.Milliseconds));
        return
        [
            new(
                "failed orders in a deploy with a migration",
                $"{FailuresOf(deploys)}; Compose: {FailuresOf(theirDeploys)}",
                "0",
                deploys.TrueForAll(it => it.Failed == 0)
            ),
            Row.OfCount(
                "the time until that deploy's --wait returns",
                ProgramsContest.Ratio(
                    (times.Forth, MedianOf(theirDeploys, it => it.Milliseconds)),
                    "docker compose up --wait",
                    "ms"
                )
            ),
            new(
                "the outage in a change of the database's password",
                ProgramsContest.Ratio(outages, "Compose's", "ms"),
                "<= 1.0x",
                outages.Ours <= outages.Theirs
            ),
            new(
                "a rollback, until --wait returns",
                ProgramsContest.Ratio(times, "the deploy's", "ms"),
                "<= 1.0x",
                times.Back <= times.Forth
            ),
            Row.OfCount("failed orders in those rollbacks", FailuresOf(rollbacks)),
        ];
    }

    private static double MedianOf(List<ShopChange> changes, Func<ShopChange, double> choose) =>
        ProgramsContest.Median(changes.Select(choose));

    private static string FailuresOf(List<ShopChange> changes) =>
        $"{changes.Sum(it => it.Failed)} of {changes.Sum(it => it.Orders)}";

    private static async Task<(List<ShopChange>, List<ShopChange>, List<ShopChange>)> MeasureCruxAsync(
        CancellationToken cancellationToken
    )
    {
        await using var engine = await CruxEngine.StartAsync(cancellationToken);
        var shop = new RunningShop(engine, "crux apply compose.yaml --wait");
        await shop.StartAsync(cancellationToken);
        List<ShopChange> deploys = [],
            rollbacks = [],
            passwords = [];
        for (var round = 0; round < Rounds; round++)
        {
            Console.WriteLine($"    Crux, round {round + 1}");
            deploys.Add(await shop.DeployAsync(2, cancellationToken));
            rollbacks.Add(
                await shop.MeasureAsync(
                    "crux rollback shop --older-image --wait; sed -i 's/^TAG=.*/TAG=1/' .env",
                    cancellationToken
                )
            );
            passwords.Add(await shop.ChangePasswordAsync("crux exec -i shop-db -- psql -U shop", cancellationToken));
        }
        return (deploys, rollbacks, passwords);
    }

    private static async Task<(List<ShopChange>, List<ShopChange>)> MeasureDockerAsync(
        CancellationToken cancellationToken
    )
    {
        await using var engine = await DockerComposeEngine.StartAsync(cancellationToken);
        // nginx looks the app's addresses up only at its start and at a reload, so that follows as soon as the new containers run.
        var shop = new RunningShop(
            engine,
            "docker-compose up -d; docker-compose exec -T nginx nginx -s reload || true; docker-compose up -d --wait --no-deps app worker nginx"
        );
        await shop.StartAsync(cancellationToken);
        List<ShopChange> deploys = [],
            passwords = [];
        for (var round = 0; round < Rounds; round++)
        {
            Console.WriteLine($"    Docker, round {round + 1}");
            deploys.Add(await shop.DeployAsync(round % 2 == 0 ? 2 : 1, cancellationToken));
            passwords.Add(await shop.ChangePasswordAsync("docker-compose exec -T db psql -U shop", cancellationToken));
        }
        return (deploys, passwords);
    }
}
