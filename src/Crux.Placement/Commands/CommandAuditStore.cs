using System.Globalization;
using System.Text;
using Crux.Contracts.Info;
using Crux.Plumbing;
using Crux.Store;
using Google.Protobuf;

namespace Crux.Placement.Commands;

/// <summary>The newest signed commands of the whole flock, in group info.</summary>
public sealed class CommandAuditStore(IGroupInfo info)
{
    /// <summary>Each further entry replaces the oldest.</summary>
    private const int MaxEntries = 1_000;

    private const int MaxAttempts = 64;

    /// <summary>Restores have a trail of their own.</summary>
    private const string Restores = "crux/commands/v1/restores/entries/",
        RestoreCount = "crux/commands/v1/restores/count";

    private const string Entries = AuditKeys.Commands,
        Count = AuditKeys.CommandCount;

    public async Task AddAsync(AuditedCommand command, CancellationToken cancellationToken)
    {
        var (entries, counter) = command.IsRestore ? (Restores, RestoreCount) : (Entries, Count);
        for (var attempt = 0; attempt < MaxAttempts; attempt++)
        {
            var stored = await info.GetAsync(counter, cancellationToken);
            var count =
                stored is not null && long.TryParse(stored.Value.Span, CultureInfo.InvariantCulture, out var number)
                    ? number
                    : 0;
            InfoWrite[] writes =
            [
                new($"{entries}{count % MaxEntries}", command.ToByteArray()),
                new(counter, Encoding.ASCII.GetBytes($"{count + 1}")),
            ];
            if (
                (
                    await info.CommitAsync(new([new(counter, stored?.Revision ?? 0)], writes), cancellationToken)
                ).Succeeded
            )
                return;
        }
        throw CallFault.Refused("Too many commands are being recorded at once, so this one was not run. Try again.");
    }

    /// <summary>The oldest first.</summary>
    public async Task<IEnumerable<AuditedCommand>> ListAsync(bool withRestores, CancellationToken cancellationToken)
    {
        var commands = (await info.ListAsync(Entries, cancellationToken)).Entries;
        var restores = withRestores ? (await info.ListAsync(Restores, cancellationToken)).Entries : [];
        return commands
            .Concat(restores)
            .OrderBy(entry => entry.Revision)
            .Select(entry => AuditedCommand.Parser.ParseFrom(entry.Value.Span));
    }
}
