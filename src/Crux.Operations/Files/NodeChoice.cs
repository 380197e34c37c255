using System.Globalization;
using Crux.Khan;
using Crux.Khan.Planning;
using Crux.Pastiche;
using Crux.Protos;

namespace Crux.Operations.Files;

/// <summary>Finds the nodes that <c>--on</c> names: a list of node names, or a set in khan.</summary>
public static class NodeChoice
{
    private static readonly TimeSpan NamingPause = TimeSpan.FromSeconds(5);

    public static async Task<List<Holder>> FindAsync(
        Session session,
        NodeConnection node,
        string set,
        CancellationToken cancellationToken
    )
    {
        var members = await ListMembersAsync(session, node, withAttributes: false, cancellationToken);
        var names = set.Split(',', StringSplitOptions.TrimEntries).ToHashSet();
        await NodeNames.DemandUnambiguousAsync(node, [.. names.Where(name => name != "all")], cancellationToken);
        bool IsNamed(MemberInfo member) => names.Contains(member.Name) || names.Contains(IdOf(member).ToString());
        var chosen =
            names.SetEquals(["all"]) ? members
            : names.IsSubsetOf(members.SelectMany(member => new[] { member.Name, IdOf(member).ToString() }))
                ? members.FindAll(IsNamed)
            : Evaluate(set, await ListMembersAsync(session, node, withAttributes: true, cancellationToken));
        return chosen.Count == 0
            ? throw new Failure(ExitCode.No, $"No node is in the set '{set}'. See 'crux members --attributes'.")
            : chosen.ConvertAll(member => new Holder
            {
                NodeId = IdOf(member).ToString(),
                Name = member.Name,
                Address = member.Address,
            });
    }

    private static NodeId IdOf(MemberInfo member) => NodeId.Read(member.NodeId.Span);

    // The nodes of a set are those on which the planner would put a service that runs on each of them.
    private static List<MemberInfo> Evaluate(string set, List<MemberInfo> members)
    {
        if (set.Replace(" ", "", StringComparison.Ordinal).Contains("nodes(", StringComparison.OrdinalIgnoreCase))
            throw new Failure(
                ExitCode.Usage,
                "--on does not take nodes(SERVICE). Choose nodes by their names or attributes."
            );
        var list = KhanList.Read($"run files on {set.ReplaceLineEndings(" ")}\n");
        if (list.Errors is [var error, ..])
            throw new Failure(
                ExitCode.Usage,
                $"'{set}' is neither names from 'crux members' nor a set such as 'rack == \"a\"'. {error.Message}"
            );
        static long MemoryOf(MemberInfo member) =>
            long.TryParse(member.Attributes.GetValueOrDefault("memory-mib"), CultureInfo.InvariantCulture, out var mib)
                ? mib << 20
                : 0;
        var nodes = members.ConvertAll(member => new PlanNode(
            IdOf(member),
            member.Name,
            member.Rack,
            int.MaxValue,
            MemoryOf(member),
            member.Attributes
        ));
        var planned = Planner
            .Plan(new PlanInput(list.Services, nodes, []))
            .SelectMany(plan => plan.Slots)
            .Select(slot => slot.Node)
            .ToHashSet();
        return members.FindAll(member => planned.Contains(IdOf(member)));
    }

    // In a large flock a node learns the names of all members only when it is asked for them.
    private static async Task<List<MemberInfo>> ListMembersAsync(
        Session session,
        NodeConnection node,
        bool withAttributes,
        CancellationToken cancellationToken
    )
    {
        using var progress = session.StartProgress();
        for (var before = long.MaxValue; ; )
        {
            var reply = await node.Operator.ListMembersAsync(
                new ListMembersRequest { Attributes = withAttributes },
                node.WithinElection(cancellationToken)
            );
            var missing = (long)reply.Unnamed - reply.UnnamedUnreachable;
            if (missing <= 0 || missing >= before)
            {
                var unknown =
                    reply.Unnamed + reply.Members.Count(member => withAttributes && member.Attributes.Count == 0);
                session.Warn(
                    unknown > 0
                        ? $"This node lacks the names or attributes of {unknown} members, so they may be left out. Try again, or ask the leader."
                        : ""
                );
                return [.. reply.Members];
            }
            progress.Show($"The node is learning the names of {before = missing} more members");
            await Task.Delay(NamingPause, cancellationToken);
        }
    }
}
