using Crux.Contracts;
using Crux.Contracts.Info;
using Crux.Monitoring.Alerts.Rules;
using Crux.Monitoring.Alerts.Sending;
using Crux.Node.Systems;
using Crux.Plumbing;
using Crux.Store;
using Crux.Store.Manifests;
using Crux.Store.Secrets;
using Google.Protobuf;

namespace Crux.Monitoring.Alerts.Hosting;

/// <summary>The receivers in group info. Each URL is a secret of its own.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class ReceiverStore(NodeContext node, IGroupInfo info, ManifestSystem manifests)
{
    public const string App = "crux.alerts",
        Prefix = "crux/alerts/receivers/";

    /// <summary>A further receiver, or a longer filter, is refused.</summary>
    private const int MaxReceivers = 64,
        MaxFilterWords = 64;

    private static readonly TimeSpan LongestMute = TimeSpan.FromDays(30);

    public const string RestoredText = "It came with a restore, and gets nothing until it is tested.";

    public SystemSecrets Secrets { get; } = new(node, manifests, App);

    private long NowUnixMs => node.Clock.Time.GetUtcNow().ToUnixTimeMilliseconds();

    private string FlockUuid => $"{node.View.Current.FlockUuid}";

    /// <summary>A site that is restored for a trial must neither wake anybody, nor call the real site's heartbeat.</summary>
    public bool IsRestored(Receiver receiver) => FlockUuid.Length > 0 && receiver.FlockUuid != FlockUuid;

    /// <summary>Leaves out those of another version, and damaged ones.</summary>
    public static List<Receiver> Read(IEnumerable<InfoEntry> entries) =>
        [
            .. entries
                .Select(entry => Receiver.Parser.TryParse(entry.Value.Span))
                .OfType<Receiver>()
                .Where(it => it.Version == AlertMachine.Version),
        ];

    public async Task<List<Receiver>> ListAsync(CancellationToken cancellationToken) =>
        Read((await info.ListAsync(Prefix, cancellationToken)).Entries);

    public async Task<Receiver> AddAsync(NewReceiver wanted, CancellationToken cancellationToken)
    {
        var receiver = wanted.Receiver ?? new();
        if ((FindProblem(receiver) ?? ReceiverUrls.FindProblem(wanted.Url, receiver.Type)) is { } problem)
            throw CallFault.Refused(problem);
        var entries = (await info.ListAsync(Prefix, cancellationToken)).Entries;
        var before = entries.FirstOrDefault(it => it.Key == Prefix + receiver.Name);
        if (before is null && entries.Count >= MaxReceivers)
            throw CallFault.Refused($"A flock has at most {MaxReceivers} receivers. Remove one with 'crux alert rm'.");
        var (reference, secret) = await Secrets.SealAsync(wanted.Url, cancellationToken);
        receiver.Version = AlertMachine.Version;
        receiver.Reference = reference;
        receiver.AddedUnixMs = NowUnixMs;
        receiver.MutedUntilUnixMs = 0;
        receiver.Replaced = false;
        receiver.FlockUuid = FlockUuid;
        var old = Read(before is null ? [] : [before]).Select(it => Secrets.Delete(it.Reference));
        await CommitAsync(receiver.Name, before, receiver, [secret, .. old], cancellationToken);
        return new(receiver) { Replaced = before is not null };
    }

    /// <summary>Makes a restored receiver one of this flock.</summary>
    public Task AdoptAsync(InfoEntry entry, Receiver receiver, CancellationToken cancellationToken) =>
        CommitAsync(receiver.Name, entry, new(receiver) { FlockUuid = FlockUuid }, [], cancellationToken);

    public async Task<Receiver> RemoveAsync(string name, CancellationToken cancellationToken)
    {
        var (entry, receiver) = await GetAsync(name, cancellationToken);
        await CommitAsync(name, entry, null, [Secrets.Delete(receiver.Reference)], cancellationToken);
        return receiver;
    }

    public async Task<Receiver> MuteAsync(MuteRequest request, CancellationToken cancellationToken)
    {
        if (request.ForMs < 0 || request.ForMs > LongestMute.TotalMilliseconds)
            throw CallFault.Refused(
                $"A mute lasts at most {LongestMute.TotalDays} days. For longer, run 'crux alert rm'."
            );
        var (entry, receiver) = await GetAsync(request.Name, cancellationToken);
        // What came and went before this time is never sent, so ending no mute must not move it.
        receiver.MutedUntilUnixMs =
            request.ForMs > 0 ? NowUnixMs + request.ForMs : Math.Min(receiver.MutedUntilUnixMs, NowUnixMs);
        await CommitAsync(request.Name, entry, receiver, [], cancellationToken);
        return receiver;
    }

    public async Task<(InfoEntry Entry, Receiver Receiver)> GetAsync(
        string name,
        CancellationToken cancellationToken
    ) =>
        NameRules.Holds(name)
        && await info.GetAsync(Prefix + name, cancellationToken) is { } entry
        && Read([entry]) is [var receiver]
            ? (entry, receiver)
            : throw CallFault.Refused("There is no receiver of that name. See 'crux alert ls'.");

    // The name is not repeated: an operator who has swapped the arguments has given the URL in its place.
    private static string? FindProblem(Receiver receiver) =>
        receiver switch
        {
            _ when !NameRules.Holds(receiver.Name) => $"The name of a receiver needs {NameRules.InWords}.",
            _ when !Enum.IsDefined(receiver.Type) => "This node's fulcrum does not know that type of receiver.",
            { Filter: null } => null,
            { Filter: var filter } when filter.Lists.Count + filter.Kinds.Count > MaxFilterWords =>
                $"A filter has at most {MaxFilterWords} lists and kinds.",
            { Filter: var filter } when !filter.Lists.All(it => NameRules.Holds(it)) =>
                $"The name of a list needs {NameRules.InWords}.",
            { Filter: var filter } => filter.Kinds.Select(AlertKinds.FindProblem).FirstOrDefault(it => it is not null),
        };

    private async Task CommitAsync(
        string name,
        InfoEntry? before,
        Receiver? after,
        InfoWrite[] secrets,
        CancellationToken cancellationToken
    )
    {
        var key = Prefix + name;
        var change = new InfoTransaction(
            [new(key, before?.Revision ?? 0)],
            [new(key, after?.ToByteArray()), .. secrets]
        );
        if (!(await info.CommitAsync(change, cancellationToken)).Succeeded)
            throw CallFault.Refused($"Somebody has just changed {name}, so nothing was written. Try again.");
    }
}
