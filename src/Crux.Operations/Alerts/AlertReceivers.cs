using System.Security.Cryptography;
using Crux.Monitoring.Alerts;
using Crux.Monitoring.Alerts.Sending;
using Crux.Operations.Files;
using Google.Protobuf;

namespace Crux.Operations.Alerts;

/// <summary>Adds, lists, tests, mutes and removes the receivers of alerts.</summary>
public static class AlertReceivers
{
    private const int SaltBytes = 16;

    /// <summary>The node gives a receiver ten seconds.</summary>
    private static readonly TimeSpan TestTime = TimeSpan.FromSeconds(12);

    public static async Task<Outcome<ReceiverJson>> AddAsync(
        Session session,
        ReceiverEntry entry,
        CancellationToken cancellationToken
    )
    {
        var given =
            entry.Url == TextInput.StandardInput
                ? await TextInput.ReadAsync(session.Caller, entry.Url, ReceiverUrls.MaxLength, cancellationToken)
                : entry.Url;
        var url = given.Trim();
        var type = entry.Type ?? ReceiverUrls.Guess(url);
        if (ReceiverUrls.FindProblem(url, type) is { } problem)
            throw new Failure(ExitCode.Usage, problem);
        // Only now: a connection's deadline must not run while somebody types.
        await session.ConnectAsync(cancellationToken);
        var node = session.Node;
        await node.DemandUpgradedFlockAsync(cancellationToken);
        var request = new NewReceiver
        {
            Receiver = new()
            {
                Name = entry.Name,
                Type = type,
                Filter = entry.Choice.ToFilter(node),
            },
            Url = url,
            Salt = ByteString.CopyFrom(RandomNumberGenerator.GetBytes(SaltBytes)),
        };
        var added = await DeskOf(session).AddAsync(request, node.WithinElection(cancellationToken));
        if (added.Replaced)
            session.Warn($"This has replaced the receiver {entry.Name}, with its URL, its filter and any mute.");
        await entry.Choice.WarnOfUnknownListsAsync(session, cancellationToken);
        return ReceiverJson.Of(added);
    }

    public static async Task<Outcome<AlertsJson>> ListAsync(
        Session session,
        NoRequest _,
        CancellationToken cancellationToken
    )
    {
        var listing = await DeskOf(session).ListAsync(new(), session.Node.WithinElection(cancellationToken));
        return new AlertsJson(
            [.. listing.Receivers.Select(it => ReceiverJson.Of(it.Receiver, it.Log))],
            [.. listing.Alerts.Select(Describe)],
            listing.FurtherAlerts
        );
    }

    public static async Task<Outcome<ReceiverJson>> TestAsync(
        Session session,
        string name,
        CancellationToken cancellationToken
    )
    {
        var deadline = DateTime.UtcNow + session.Timeout + TestTime;
        var receiver = await DeskOf(session)
            .TestAsync(new() { Name = name }, deadline: deadline, cancellationToken: cancellationToken);
        return ReceiverJson.Of(receiver, new() { DeliveredUnixMs = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() });
    }

    public static async Task<Outcome<ReceiverJson>> MuteAsync(
        Session session,
        MuteRequest request,
        CancellationToken cancellationToken
    ) => ReceiverJson.Of(await DeskOf(session).MuteAsync(request, session.Node.WithinElection(cancellationToken)));

    public static async Task<Outcome<ReceiverJson>> RemoveAsync(
        Session session,
        string name,
        CancellationToken cancellationToken
    ) =>
        ReceiverJson.Of(
            await DeskOf(session).RemoveAsync(new() { Name = name }, session.Node.WithinElection(cancellationToken))
        );

    private static AlertDesk.AlertDeskClient DeskOf(Session session) => new(session.Node.Invoker);

    private static AlertJson Describe(Alert alert) =>
        new(
            ProblemJson.Of(alert.Problem),
            Words.At(alert.SinceUnixMs),
            alert.EndedUnixMs > 0 ? Words.At(alert.EndedUnixMs) : null
        );
}
