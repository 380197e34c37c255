using Crux.Node.Systems;
using Crux.Placement.Dean;
using Crux.Plumbing;
using Grpc.Core;

namespace Crux.Ingress.Operations;

/// <summary>Asks the leader which nodes serve routes, then asks those, and joins their answers. Any node can do that.</summary>
/// <param name="isIngress">Whether this node serves routes. Without a leader, it then answers for itself.</param>
internal sealed class FlockOverview(NodeContext node, Func<bool> isIngress)
{
    /// <summary>Further ingress nodes are not asked.</summary>
    private const int MaxNodes = 64;

    public async Task<IngressOverview> GetAsync(
        IngressRequest request,
        TimeSpan limit,
        CancellationToken cancellationToken
    )
    {
        var (members, unavailable) = await ListAsync(request, limit / 2, cancellationToken);
        var answers = await AskAsync(
            members,
            (client, call) => client.GetStateAsync(request, call),
            limit / 2,
            cancellationToken
        );
        var overview = new IngressOverview { On = members.On, Unavailable = unavailable };
        if (members is { On: "", Routed.Length: > 0 })
            Add(
                "ingress-missing",
                $"{members.Routed} has a route, and no node serves routes.",
                "Add a line such as 'ingress on all' to a list."
            );
        if (members is { On.Length: > 0, Nodes.Count: 0 })
            Add(
                "ingress-nodes",
                $"No node is in the set of 'ingress on {members.On}'. Those that served before go on.",
                "See 'crux members --attributes'."
            );
        if (members.Nodes.Count > MaxNodes)
            overview.Unavailable = $"Only {MaxNodes} of the {members.Nodes.Count} ingress nodes were asked.";
        foreach (var (name, answer) in answers)
        {
            overview.Nodes.AddRange(answer?.Nodes ?? [new IngressNode { Name = name, State = "unknown" }]);
            if (answer is null)
                Add(
                    "ingress-silent",
                    $"The ingress node {name} does not answer, so it may not serve.",
                    $"See 'crux doctor {name}'."
                );
        }
        var heard = answers.Select(it => it.Answer).OfType<IngressOverview>().ToList();
        overview.Troubles.AddRange(heard.SelectMany(answer => answer.Troubles).Distinct());
        AddressStates.Join(heard.SelectMany(answer => answer.Addresses), overview);
        foreach (var lost in members.Lost.Where(lost => answers.All(it => it.Name != lost.Name)))
        {
            overview.Nodes.Add(lost);
            // A shared address moves to another node by itself.
            if (overview.Addresses.Count == 0)
                Add(
                    "ingress-lost",
                    $"The ingress node {lost.Name} is lost, so clients that call {lost.Address} may get no answer.",
                    $"Bring it back, or take it out of DNS and run 'crux node forget {lost.Name}'."
                );
        }
        overview.Certificates.AddRange(heard.SelectMany(answer => answer.Certificates).Distinct());
        overview.Routes.AddRange(
            heard
                .SelectMany(answer => answer.Routes)
                .GroupBy(route => (route.Host, route.Path))
                .Select(it => it.Aggregate(Join))
        );
        return overview;

        void Add(string code, string text, string advice) =>
            overview.Troubles.Add(
                new IngressTrouble
                {
                    Code = code,
                    Text = text,
                    Advice = advice,
                }
            );
    }

    public async Task<AccessReply> ReadAccessLogAsync(
        AccessRequest request,
        TimeSpan limit,
        CancellationToken cancellationToken
    )
    {
        var (members, unavailable) = await ListAsync(new(), limit / 2, cancellationToken);
        if (members.Nodes.Count == 0)
            throw CallFault.Refused(
                unavailable.Length > 0
                    ? unavailable
                    : "No node serves routes, so there is no access log. See 'crux ingress'."
            );
        var answers = await AskAsync(
            members,
            (client, call) => client.ReadAccessLogAsync(request, call),
            limit / 2,
            cancellationToken
        );
        var heard = answers.Select(it => it.Answer).OfType<AccessReply>().ToList();
        return new AccessReply
        {
            Entries = { heard.SelectMany(answer => answer.Entries).OrderBy(entry => entry.UnixMs) },
            Positions = { heard.SelectMany(answer => answer.Positions).DistinctBy(it => it.Key).ToDictionary() },
            Warnings =
            {
                heard.SelectMany(answer => answer.Warnings).Append(unavailable).Where(text => text.Length > 0),
                answers
                    .Where(it => it.Answer is null)
                    .Select(it => $"{it.Name} does not answer, so its requests are missing."),
            },
        };
    }

    private static RouteState Join(RouteState first, RouteState other)
    {
        var joined = new RouteState(first.Serving >= other.Serving ? first : other)
        {
            Requests = first.Requests + other.Requests,
            Errors = first.Errors + other.Errors,
        };
        joined.Latencies.Clear();
        joined.Latencies.AddRange(
            LatencyBuckets.Bounds.Select(
                (_, at) => first.Latencies.ElementAtOrDefault(at) + other.Latencies.ElementAtOrDefault(at)
            )
        );
        return joined;
    }

    private async Task<(IngressMembers Members, string Unavailable)> ListAsync(
        IngressRequest request,
        TimeSpan limit,
        CancellationToken cancellationToken
    )
    {
        if (
            ProctorLink.LeaderOf(node.View.Current) is { } leader
            && await TryCallAsync(
                leader,
                (client, call) => client.ListNodesAsync(request, call),
                limit,
                cancellationToken
            )
                is { } members
        )
            return (members, "");
        const string Reason = "The scheduler does not answer, so the ingress nodes are not known. They serve on.";
        return isIngress()
            ? (
                new() { Nodes = { Google.Protobuf.ByteString.CopyFrom(node.Facts.Id.ToArray()) } },
                $"{Reason} This shows only {node.Facts.Name}."
            )
            : (new(), $"{Reason} Ask one of them with --host, or see 'crux leader'.");
    }

    private async Task<(string Name, T? Answer)[]> AskAsync<T>(
        IngressMembers members,
        Func<IngressPeers.IngressPeersClient, CallOptions, AsyncUnaryCall<T>> start,
        TimeSpan limit,
        CancellationToken cancellationToken
    )
        where T : class
    {
        // One that has left the flock is among the lost.
        var present = members.Nodes.Select(id => node.View.Current.Find(NodeId.Read(id.Span))).OfType<Member>();
        return await Task.WhenAll(
            present
                .OrderBy(member => member.Name, StringComparer.Ordinal)
                .Take(MaxNodes)
                .Select(async member => (member.Name, await TryCallAsync(member, start, limit, cancellationToken)))
        );
    }

    private async Task<T?> TryCallAsync<T>(
        Member member,
        Func<IngressPeers.IngressPeersClient, CallOptions, AsyncUnaryCall<T>> start,
        TimeSpan limit,
        CancellationToken cancellationToken
    )
        where T : class
    {
        try
        {
            using var call = start(
                new(node.Peers.Connect(member)),
                new(deadline: DateTime.UtcNow + limit, cancellationToken: cancellationToken)
            );
            return await call;
        }
        catch (Exception problem) when (CallFault.IsOfNetwork(problem) && !cancellationToken.IsCancellationRequested)
        {
            return null;
        }
    }
}
