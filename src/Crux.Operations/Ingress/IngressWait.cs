using System.Diagnostics;
using Crux.Ingress;
using Crux.Khan;
using Crux.Khan.Model;
using Crux.Operations.Services;
using Grpc.Core;

namespace Crux.Operations.Ingress;

/// <summary>The parts of <c>crux apply --wait</c> and <c>crux node drain --wait</c> that wait for the ingress nodes.</summary>
internal static class IngressWait
{
    /// <summary>So long a problem may last, because a node may only be catching up.</summary>
    private static readonly TimeSpan Tolerance = TimeSpan.FromSeconds(3);

    /// <summary>The nodes listen and probe before one takes a new address.</summary>
    private static readonly TimeSpan AddressTolerance = TimeSpan.FromSeconds(8);

    private static readonly TimeSpan Period = TimeSpan.FromMilliseconds(150);

    /// <param name="revision">That of the apply.</param>
    /// <param name="verdict">The verdict on the list's services, which are done.</param>
    public static async Task<WaitVerdict> ConfirmAsync(
        PlacementClient client,
        KhanList list,
        long revision,
        WaitVerdict verdict,
        TimeSpan limit,
        CancellationToken cancellationToken
    )
    {
        verdict = await ConfirmStatementAsync(client, list, verdict, limit, cancellationToken);
        if (verdict.IsDone && list.Services.Any(it => it.Program.Routes.Any(route => route.Options.HasGuards)))
            verdict = await ConfirmGuardsAsync(client, revision, verdict, limit, cancellationToken);
        return verdict.IsDone ? await ConfirmTcpAsync(client, list, verdict, limit, cancellationToken) : verdict;
    }

    /// <summary>Waits until each ingress node has the list's guards in force. The gateway of a silent node may still serve without them.</summary>
    private static async Task<WaitVerdict> ConfirmGuardsAsync(
        PlacementClient client,
        long revision,
        WaitVerdict verdict,
        TimeSpan limit,
        CancellationToken cancellationToken
    )
    {
        for (var sinceStart = Stopwatch.StartNew(); ; await Task.Delay(Period, cancellationToken))
        {
            var overview = await LookAsync(client, cancellationToken);
            var late = overview.Nodes.FirstOrDefault(node => node.State != "lost" && node.Revision < revision);
            if (late is null && overview.Unavailable.Length == 0)
            {
                // No failure, or one dead machine would stop all deploys.
                foreach (var lost in overview.Nodes.Where(node => node.State == "lost"))
                    client.Session.Warn(
                        $"The ingress node {lost.Name} is lost. If it runs or returns, it has its earlier routes and guards until it reaches the leader. "
                            + $"To prevent that, keep clients away from {lost.Address}."
                    );
                return verdict;
            }
            if (sinceStart.Elapsed <= limit)
                continue;
            var cause = late is null
                ? overview.Unavailable
                : $"The ingress on {late.Name} is {late.State}, and may have its earlier guards.";
            return verdict with
            {
                IsDone = false,
                Problem = $"No progress for {SpanText.Brief(limit)}. {cause} See 'crux ingress'.",
            };
        }
    }

    /// <summary>Waits until each ingress node has the ports of the list's TCP routes open.</summary>
    private static async Task<WaitVerdict> ConfirmTcpAsync(
        PlacementClient client,
        KhanList list,
        WaitVerdict verdict,
        TimeSpan limit,
        CancellationToken cancellationToken
    )
    {
        var ports = list
            .Services.SelectMany(it => it.Program.Routes)
            .Select(it => it.TcpPort)
            .Where(port => port > 0)
            .ToList();
        if (ports.Count == 0)
            return verdict;
        for (var sinceStart = Stopwatch.StartNew(); ; await Task.Delay(Period, cancellationToken))
        {
            var overview = await LookAsync(client, cancellationToken);
            // The apply has warned if the flock has no ingress.
            var present = overview.Nodes.Where(node => node is { HttpPort: > 0, State: not "lost" });
            if (present.FirstOrDefault(node => ports.Except(node.TcpPorts).Any()) is not { } late)
                return verdict;
            var trouble = overview.Troubles.FirstOrDefault(it => it.Code == "ingress-tcp");
            if (sinceStart.Elapsed <= (trouble is null ? limit : Tolerance))
                continue;
            var closed =
                $"The ingress on {late.Name} has not opened port {ports.Except(late.TcpPorts).First()}. See 'crux ingress'.";
            return verdict with
            {
                IsDone = false,
                Problem = trouble is null ? closed : $"{trouble.Text} {trouble.Advice}",
            };
        }
    }

    private static async Task<WaitVerdict> ConfirmStatementAsync(
        PlacementClient client,
        KhanList list,
        WaitVerdict verdict,
        TimeSpan limit,
        CancellationToken cancellationToken
    )
    {
        if (list.Ingress is not { } wanted)
            return verdict;
        var (sinceStart, sinceProblem) = (Stopwatch.StartNew(), new Stopwatch());
        for (; ; await Task.Delay(Period, cancellationToken))
        {
            var overview = await LookAsync(client, cancellationToken);
            var present = overview.Nodes.Where(node => node.State != "lost").ToList();
            var late = present.Find(node => !Serves(node, wanted));
            var holders = wanted
                .Addresses.Select(address => (Address: address, Name: HolderOf(overview, address)))
                .ToList();
            var unheld = holders.Find(holder => holder.Name is null).Address;
            if (overview.Unavailable.Length == 0 && present.Count > 0 && late is null && unheld is null)
            {
                foreach (var unfit in overview.Troubles.Where(it => it.Code == "ingress-address"))
                    client.Session.Warn($"{unfit.Text} {unfit.Advice}");
                var held = string.Concat(holders.Select(holder => $"; {holder.Name} holds {holder.Address}"));
                var served = $"the ingress serves on {PlacementText.Count(present.Count, "node")}{held}";
                return verdict with { Progress = list.Services.Count > 0 ? $"{verdict.Progress}; {served}" : served };
            }
            var trouble = overview.Troubles.FirstOrDefault(it => it.Code is "ingress-port" or "ingress-nodes");
            var tolerance = trouble is null ? AddressTolerance : Tolerance;
            if (late is null && unheld is not null)
                trouble ??= overview.Troubles.FirstOrDefault(it =>
                    it.Code is "ingress-address" or "ingress-address-split"
                );
            if (trouble is null)
                sinceProblem.Reset();
            else
                sinceProblem.Start();
            if (sinceProblem.Elapsed > tolerance)
                return verdict with { IsDone = false, Problem = $"{trouble!.Text} {trouble.Advice}" };
            if (sinceStart.Elapsed > limit)
            {
                var cause =
                    late is not null ? $"The ingress on {late.Name} is {late.State}."
                    : overview.Unavailable.Length > 0 || unheld is null ? overview.Unavailable
                    : $"No node holds {unheld}.";
                return verdict with
                {
                    IsDone = false,
                    Problem = $"No progress for {SpanText.Brief(limit)}. {cause} See 'crux ingress'.",
                };
            }
        }
    }

    /// <summary>Waits until a drained node has passed its shared addresses on, so that it can be switched off.</summary>
    /// <param name="verdict">The verdict on its instances, which have gone.</param>
    public static async Task<WaitVerdict> ConfirmDrainAsync(
        PlacementClient client,
        string node,
        WaitVerdict verdict,
        TimeSpan limit,
        CancellationToken cancellationToken
    )
    {
        for (var sinceStart = Stopwatch.StartNew(); ; await Task.Delay(Period, cancellationToken))
        {
            var overview = await LookAsync(client, cancellationToken);
            if (overview.Addresses.FirstOrDefault(it => it.Holders.Contains(node)) is not { } kept)
                return verdict;
            var isLast = kept is { Standbys.Count: 0, Holders.Count: 1 } && sinceStart.Elapsed > Tolerance;
            if (!isLast && sinceStart.Elapsed <= limit)
                continue;
            var cause = isLast ? "no other ingress node can take it" : "no other ingress node has taken it";
            return verdict with
            {
                IsDone = false,
                Problem = $"{node} still holds the address {kept.Address}, because {cause}. See 'crux ingress'.",
            };
        }
    }

    private static string? HolderOf(IngressOverview overview, string address) =>
        overview.Addresses.FirstOrDefault(it => it.Address == address)?.Holders is [var only] ? only : null;

    private static bool Serves(IngressNode node, IngressSettings wanted) =>
        node.State is "serving" or "draining" && (node.HttpPort, node.HttpsPort) == (wanted.HttpPort, wanted.HttpsPort);

    private static async Task<IngressOverview> LookAsync(PlacementClient client, CancellationToken cancellationToken)
    {
        try
        {
            return await IngressRoutes
                .CallsOf(client)
                .GetStateAsync(new() { OnlyTroubles = true }, client.Options(cancellationToken));
        }
        catch (RpcException lost) when (!cancellationToken.IsCancellationRequested)
        {
            return new() { Unavailable = lost.Status.Detail };
        }
    }
}
