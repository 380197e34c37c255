using System.Globalization;
using Crux.Intent.Muster;
using Crux.Placement.Muster;
using Google.Protobuf;
using Grpc.Core;

namespace Crux.Operations.Files;

/// <summary>Removes and approves published instances, and sets how many stay.</summary>
public static class MusterChanges
{
    public static async Task<Outcome<MusterChangeJson>> RemoveAsync(
        Session session,
        InstanceName instance,
        CancellationToken cancellationToken
    )
    {
        var (node, name) = (session.Node, instance.ToString());
        try
        {
            var reply = await new MusterDesk.MusterDeskClient(node.Invoker).RemoveAsync(
                new RemoveRecordRequest { Instance = name },
                node.WithinElection(cancellationToken)
            );
            return new MusterChangeJson(name, reply.Instances);
        }
        catch (RpcException problem) when (problem.StatusCode == StatusCode.NotFound)
        {
            throw new Failure(ExitCode.No, problem.Status.Detail);
        }
    }

    public static async Task<Outcome<RetentionJson>> KeepAsync(
        Session session,
        RetentionChange change,
        CancellationToken cancellationToken
    )
    {
        var node = session.Node;
        var desk = new MusterDesk.MusterDeskClient(node.Invoker);
        var removed = change.Count is { } text
            ? (await desk.SetRetentionAsync(RuleOf(text, change.Api), node.WithinElection(cancellationToken))).Instances
            : [];
        var rules = (
            await desk.ListRetentionAsync(new ListRetentionRequest(), node.WithinElection(cancellationToken))
        ).Rules.ToDictionary(rule => rule.Api, rule => rule.Count);
        rules.Remove("", out var fallback);
        return new RetentionJson(fallback, rules, removed);
    }

    public static async Task<Outcome<ApprovedUpload>> ApproveAsync(
        Session session,
        InstanceName instance,
        CancellationToken cancellationToken
    )
    {
        var (node, name, keyPath) = (session.Node, instance.ToString(), session.KeyPath);
        if (
            await MusterLookup.ListAsync(node, new ListMusterRequest { Instance = name }, cancellationToken)
            is not [var (record, document, entry), ..]
        )
            throw new Failure(ExitCode.No, $"{name} is not published. See 'crux muster'.");
        await MusterLookup.DemandSignatureAsync(node, keyPath, document, record, cancellationToken);
        using var key = OperatorOrders.Read(keyPath);
        var reply = await Publisher.SignAsync(
            node,
            key,
            new MusterRecord(record) { Delegation = ByteString.Empty },
            cancellationToken
        );
        return new ApprovedUpload(name, reply.Created, entry.Publisher, record.Checksum, reply.Removed);
    }

    private static RetentionRule RuleOf(string text, string api) =>
        text.ToLowerInvariant() switch
        {
            "default" => new() { Api = api },
            "all" => new() { Api = api, Count = 0 },
            _ when uint.TryParse(text, CultureInfo.InvariantCulture, out var count) && count > 0 => new()
            {
                Api = api,
                Count = count,
            },
            _ => throw new Failure(
                ExitCode.Usage,
                $"'{text}' is not a count. Write a number from 1 up, all, or default."
            ),
        };
}
