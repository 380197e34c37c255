using System.Globalization;
using System.Text;
using Crux.Contracts.Files;
using Crux.Contracts.Info;
using Crux.Intent.Muster;
using Crux.Node.Systems;
using Crux.Plumbing;
using Crux.Store;
using Grpc.Core;

namespace Crux.Placement.Muster;

/// <summary>Removes muster records, on request and by the retention rules. A record that is in use stays.</summary>
public sealed class RecordRemoval(MusterStore store, IGroupInfo info, NodeContext node)
{
    /// <summary>Followed by horde and api.</summary>
    public const string RulePrefix = "crux/muster-retention/v1/";

    private const int WritesPerTransaction = 100;

    public List<Func<CancellationToken, Task<IEnumerable<InstanceUse>>>> Uses { get; } = [];

    public async Task RemoveAsync(string horde, InstanceName instance, CancellationToken cancellationToken)
    {
        if (await store.ListAsync(horde, "", instance, cancellationToken) is not [var stored])
            throw new RpcException(new Status(StatusCode.NotFound, $"{instance} is not published. See 'crux muster'."));
        if ((await ReadUsersAsync(cancellationToken))[store.FullNameOf(stored.Record)].FirstOrDefault() is { } user)
            throw CallFault.Refused($"{instance} was not removed: {user} needs it. Update or delete that first.");
        if (!await TryDeleteAsync(stored, cancellationToken))
            throw CallFault.Refused($"The record of {instance} changed meanwhile. Try again.");
    }

    public async Task<List<RetentionRule>> ListRulesAsync(string horde, CancellationToken cancellationToken) =>
        [
            .. (await info.ListAsync(RulesOf(horde), cancellationToken)).Entries.Select(entry => new RetentionRule
            {
                Api = entry.Key[RulesOf(horde).Length..],
                Count = uint.TryParse(entry.Value.Span, out var count) ? count : 0,
            }),
        ];

    /// <summary>Returns the instances that the rule has removed.</summary>
    public async Task<List<string>> SetRuleAsync(string horde, RetentionRule rule, CancellationToken cancellationToken)
    {
        var value = rule.HasCount ? Encoding.ASCII.GetBytes(rule.Count.ToString(CultureInfo.InvariantCulture)) : null;
        await info.CommitAsync(new([], [new InfoWrite(RulesOf(horde) + rule.Api, value)]), cancellationToken);
        return await ApplyRulesAsync(horde, rule.Api, spared: "", cancellationToken);
    }

    /// <summary>Applies the rules after a publication, which a failure here must not spoil. The next publication catches up.</summary>
    public async Task<List<string>> TrimAfterAsync(MusterRecord published, CancellationToken cancellationToken)
    {
        try
        {
            return await ApplyRulesAsync(published.Horde, published.Api, published.Instance, cancellationToken);
        }
        catch (RpcException)
        {
            return [];
        }
    }

    private string RulesOf(string horde) => $"{RulePrefix}{(horde.Length > 0 ? horde : node.Facts.Group)}/";

    private async Task<List<string>> ApplyRulesAsync(
        string horde,
        string api,
        string spared,
        CancellationToken cancellationToken
    )
    {
        var counts = (await ListRulesAsync(horde, cancellationToken)).ToDictionary(
            rule => rule.Api,
            rule => rule.Count
        );
        if (counts.Count == 0)
            return [];
        // Records that can't run are counted apart, so that they never displace those that can.
        var old = (await store.ListAsync(horde, api, null, cancellationToken))
            .GroupBy(it => (it.Name.Api, CanRun: store.ProblemOf(it) is null))
            .SelectMany(group =>
                group.Where(
                    (_, newer) =>
                        counts.GetValueOrDefault(group.Key.Api, counts.GetValueOrDefault("")) is > 0 and var kept
                        && newer >= kept
                )
            );
        var (users, removed) = (await ReadUsersAsync(cancellationToken), new List<string>());
        foreach (
            var stored in old.Where(it => it.Record.Instance != spared && !users.Contains(store.FullNameOf(it.Record)))
        )
        {
            if (await TryDeleteAsync(stored, cancellationToken))
                removed.Add(stored.Record.Instance);
        }
        return removed;
    }

    private async Task<ILookup<string, string>> ReadUsersAsync(CancellationToken cancellationToken) =>
        (await Task.WhenAll(Uses.Select(read => read(cancellationToken))))
            .SelectMany(uses => uses)
            .ToLookup(use => use.Instance, use => use.User);

    private async Task<bool> TryDeleteAsync(StoredRecord stored, CancellationToken cancellationToken)
    {
        var writes = MusterRules
            .FilesOf(stored.Record)
            .Select(sum => ReleasedFiles.Release(sum, node.Clock.Time.GetUtcNow()))
            .Prepend(new InfoWrite(stored.Entry.Key, null));
        foreach (var (index, batch) in writes.Chunk(WritesPerTransaction).Index())
        {
            if (
                !(
                    await info.CommitAsync(
                        new(index == 0 ? [new(stored.Entry.Key, stored.Entry.Revision)] : [], batch),
                        cancellationToken
                    )
                ).Succeeded
            )
                return false;
        }
        return true;
    }
}
