using static System.FormattableString;

namespace Crux.Bench.Addresses;

/// <summary>The ingress's shared address beside keepalived.</summary>
internal static class AddressContest
{
    private const string TrialVariable = "CRUX_ADDRESS_TRIAL";
    private const double Aim = 0.5;

    private static readonly bool IsTrial = Environment.GetEnvironmentVariable(TrialVariable) == "1";
    private static readonly int Rounds = IsTrial ? 1 : 7;
    private static readonly TimeSpan BusyTime = IsTrial ? TimeSpan.FromSeconds(20) : TimeSpan.FromMinutes(10);

    /// <summary>keepalived's default, and a multiple of Crux's.</summary>
    private static readonly TimeSpan HeartbeatPeriod = TimeSpan.FromSeconds(1);

    public static Bench Bench { get; } =
        new(
            "address",
            "Three hosts in network namespaces share an address, through Crux or through keepalived, each with its defaults. busybox serves a page on "
                + "each: behind the ingress for Crux, and directly for keepalived. A fourth host starts a request every 20 ms, on a new connection. The holder's "
                + $"link goes down and its processes are killed; the figure is the longest time between two answers. Medians of {Rounds} runs in turns, each on new hosts. "
                + "Then both run at once beside a busy thread for each core. Needs root, and Debian's keepalived, busybox-static, curl and python3.",
            RunAsync
        )
        {
            NotKept = IsTrial ? $"Not kept, because {TrialVariable} is set." : null,
        };

    private static async Task<IReadOnlyList<Row>> RunAsync(CancellationToken cancellationToken) =>
        [await ComparePowerCutsAsync(cancellationToken), await CountFalseMovesAsync(cancellationToken)];

    private static async Task<Row> ComparePowerCutsAsync(CancellationToken cancellationToken)
    {
        List<double> ours = [],
            theirs = [];
        for (var round = 0; round < Rounds; round++)
        {
            var wait = HeartbeatPeriod * round / Rounds;
            await using (var lab = await AddressLab.CreateAsync(cancellationToken))
            {
                await lab.StartCruxAsync();
                ours.Add(await lab.TimePowerCutAsync(AddressLab.OurSite, wait));
            }
            await using (var lab = await AddressLab.CreateAsync(cancellationToken))
            {
                await lab.StartKeepalivedAsync();
                theirs.Add(await lab.TimePowerCutAsync(AddressLab.TheirSite, wait));
            }
        }
        ours.Sort();
        theirs.Sort();
        var ratio = ours[Rounds / 2] / theirs[Rounds / 2];
        return new(
            "the holder loses power, until a new request is served",
            Invariant($"{ratio:0.00}x keepalived: {Describe(ours)} against {Describe(theirs)}"),
            Invariant($"<= {Aim}x"),
            ratio <= Aim
        );

        static string Describe(List<double> times) =>
            Invariant($"{times[Rounds / 2]:0.00} s ({times[0]:0.00} to {times[^1]:0.00})");
    }

    private static async Task<Row> CountFalseMovesAsync(CancellationToken cancellationToken)
    {
        await using var lab = await AddressLab.CreateAsync(cancellationToken);
        // In this order: beside keepalived's address, fulcrum could not tell which one is the node's.
        await lab.StartCruxAsync();
        await lab.StartKeepalivedAsync();
        var before = (Ours: lab.OurTakes, Theirs: lab.TheirTakes);
        if (before.Ours == 0 || before.Theirs == 0)
            throw new InvalidOperationException(
                "The logs don't show the first holder, so they would show no move either."
            );
        using (new Hogs())
            await Task.Delay(BusyTime, cancellationToken);
        var moves = lab.OurTakes - before.Ours;
        return new(
            Invariant($"false moves in {BusyTime.TotalSeconds:0} s with all cores busy"),
            Invariant($"{moves}; keepalived {lab.TheirTakes - before.Theirs}"),
            "0",
            moves == 0
        );
    }
}
