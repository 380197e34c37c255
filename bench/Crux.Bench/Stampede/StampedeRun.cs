using System.Diagnostics;
using static System.FormattableString;

namespace Crux.Bench.Stampede;

/// <summary>All members of a large flock turn to a new leader, faster than it can shake hands.</summary>
internal static class StampedeRun
{
    // Three times what the leader's kernel keeps in line. Ten thousand that try in one process starve each other, and leave the leader idle.
    private const int MostTrying = 1_500;

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(8);
    // For the stranger, so that he is first in line.
    private static readonly TimeSpan HeadStart = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan Look = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan ProgressPeriod = TimeSpan.FromSeconds(15);

    public static Bench Bench { get; } = new(
        "stampede",
        "A node's port and steward in one process, held to a share of a core. In another, members with a key, an address, a reeve and channels each, as fulcrum makes them, "
        + "hear that it leads: 1,500 in one moment, and of the rest one for each that attends. There is no flock and no service. A busy leader always has 32 small jobs on its thread pool.",
        async cancellationToken =>
        [
            await RunAsync(10, percent: 20, isBusy: true, knocks: 0, cancellationToken),
            await RunAsync(10, percent: 20, isBusy: true, knocks: 2_000, cancellationToken),
            await RunAsync(150, percent: 20, isBusy: false, knocks: 0, cancellationToken),
            await RunAsync(1_000, percent: 20, isBusy: false, knocks: 0, cancellationToken),
            await RunAsync(10_000, percent: 50, isBusy: false, knocks: 0, cancellationToken),
        ]);

    private static async Task<Row> RunAsync(int count, int percent, bool isBusy, int knocks, CancellationToken cancellationToken)
    {
        using var cage = new CpuCage(percent);
        using var process = Process.Start(new ProcessStartInfo(Environment.ProcessPath!, [StampedeLeader.Verb, isBusy.ToString()]) { RedirectStandardInput = true, RedirectStandardOutput = true })!;
        List<StampedeMember> members = [];
        try
        {
            Console.WriteLine(Invariant($"    making {count:N0} members"));
            members.AddRange(Enumerable.Range(1, count).AsParallel().AsOrdered().WithCancellation(cancellationToken).Select(number => new StampedeMember(number)));
            await process.StandardInput.WriteLineAsync(string.Join(' ', members.Select(member => member.Id)));
            var id = await process.StandardOutput.ReadLineAsync(cancellationToken) ?? throw new InvalidOperationException("The leader's process has ended.");
            var leader = StampedeLeader.MemberOf(RegistrySockets.IdOf(id), 0);
            members.AsParallel().WithCancellation(cancellationToken).ForAll(member => member.Prepare(leader));
            var share = cage.TryHold(process.Id) ? Invariant($"{percent} % of a core") : "all that it can get, for no cgroup could be made";

            using var stranger = knocks > 0 ? new Knocker(leader.Address, knocks) : null;
            if (stranger is not null)
                await Task.Delay(HeadStart, cancellationToken);
            var (before, clock) = (process.TotalProcessorTime, Stopwatch.StartNew());
            // On a thread of its own: the members fill the pool.
            var attending = await Task.Factory.StartNew(() => Play(members, leader, clock, cancellationToken), cancellationToken, TaskCreationOptions.LongRunning, TaskScheduler.Default);
            process.Refresh();
            return new(
                Invariant($"{count:N0} members; the leader {(isBusy ? "is busy and " : "")}has {share}") + (stranger is null ? "" : Invariant($"; a stranger tried to connect {stranger.Rate:N0} times a second")),
                Invariant($"{attending:N0} attend after {clock.Elapsed.TotalSeconds:0} s; the leader spent {(process.TotalProcessorTime - before).TotalMilliseconds / count:0.0} ms a member, and held {process.PeakWorkingSet64 >> 20} MiB at most"),
                Invariant($"all within {Limit.TotalSeconds} s"),
                attending == count);
        }
        finally
        {
            await Task.WhenAll(members.Select(member => member.DisposeAsync().AsTask()));
            process.Kill();
            await process.WaitForExitAsync(CancellationToken.None);
        }
    }

    // Gives how many attend in the end.
    private static int Play(List<StampedeMember> members, Member leader, Stopwatch clock, CancellationToken cancellationToken)
    {
        var told = 0;
        for (var progressDue = ProgressPeriod; ; cancellationToken.WaitHandle.WaitOne(Look))
        {
            cancellationToken.ThrowIfCancellationRequested();
            var attending = members.Count(member => member.Attends);
            if (attending == members.Count || clock.Elapsed >= Limit)
                return attending;
            for (; told < Math.Min(members.Count, attending + MostTrying); told++)
                members[told].Follow(leader, members.Count + 1);
            if (clock.Elapsed < progressDue)
                continue;
            progressDue += ProgressPeriod;
            Console.WriteLine(Invariant($"    {attending:N0} after {clock.Elapsed.TotalSeconds:0} s"));
        }
    }
}
