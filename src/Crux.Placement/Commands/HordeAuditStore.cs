using System.Globalization;
using System.Text;
using Crux.Contracts.Info;
using Crux.Intent.Hordes;
using Crux.Node.Systems;
using Crux.Plumbing;
using Crux.Store;
using Google.Protobuf;

namespace Crux.Placement.Commands;

/// <summary>The newest actions in each horde, for each <see cref="AuditTrail"/>.</summary>
public sealed class HordeAuditStore(NodeContext node, IGroupInfo info)
{
    /// <summary>In one trail. Each further entry replaces the oldest.</summary>
    private const int MaxEntries = 256;

    private const int MaxAttempts = 64,
        MaxLength = CommandFormat.MaxCommandBytes;
    private const string Entries = AuditKeys.HordeActions,
        Counts = AuditKeys.HordeCounts;

    /// <param name="key">Null for a user of the node's socket.</param>
    public HordeAction ActionOf(string horde, Id128? key, string what) =>
        new()
        {
            UnixMs = node.Clock.Time.GetUtcNow().ToUnixTimeMilliseconds(),
            Node = node.Facts.Name,
            Operator = key is not { } id ? "(socket)" : node.Operators.NameOf(id),
            Horde = horde,
            What = what.Length <= MaxLength ? what : what[..MaxLength] + "...",
        };

    /// <summary>The transaction that records an action.</summary>
    public async Task<InfoTransaction> PrepareAsync(
        HordeAction action,
        string part,
        CancellationToken cancellationToken
    )
    {
        var trail = $"{action.Horde}/{part}";
        var stored = await info.GetAsync(Counts + trail, cancellationToken);
        var count =
            stored is not null && long.TryParse(stored.Value.Span, CultureInfo.InvariantCulture, out var number)
                ? number
                : 0;
        return new(
            [new(Counts + trail, stored?.Revision ?? 0)],
            [
                new($"{Entries}{trail}/{count % MaxEntries}", action.ToByteArray()),
                new(Counts + trail, Encoding.ASCII.GetBytes($"{count + 1}")),
            ]
        );
    }

    public async Task AddAsync(HordeAction action, string part, CancellationToken cancellationToken)
    {
        for (var attempt = 0; attempt < MaxAttempts; attempt++)
        {
            if (
                (
                    await info.CommitAsync(await PrepareAsync(action, part, cancellationToken), cancellationToken)
                ).Succeeded
            )
                return;
        }
        throw CallFault.Refused("Too many commands are being recorded at once. Try again.");
    }

    /// <summary>The oldest first.</summary>
    /// <param name="horde">Empty for all.</param>
    public async Task<IEnumerable<HordeAction>> ListAsync(string horde, CancellationToken cancellationToken) =>
        (await info.ListAsync(horde.Length == 0 ? Entries : $"{Entries}{horde}/", cancellationToken))
            .Entries.OrderBy(entry => entry.Revision)
            .Select(entry => HordeAction.Parser.ParseFrom(entry.Value.Span));
}
