using System.Security.Cryptography;
using Crux.Documents;
using Crux.Hordes;
using Crux.Intent.Hordes;
using Crux.Machines.Registry;
using Google.Protobuf;
using Grpc.Core;

namespace Crux.Operations.Hordes;

/// <summary>Reads the hordes from a node, and signs changes.</summary>
public sealed class HordeClient(
    Session session,
    NodeConnection node,
    string? keyPath,
    HordeListing listing,
    CancellationToken cancellationToken
)
{
    public Session Session => session;

    public NodeConnection Node => node;

    public HordeListing Listing => listing;

    public HordeBook Book { get; } = HordeBook.Of(listing.Entries);

    public HordeDesk.HordeDeskClient Calls { get; } = new(node.Invoker);

    public CallOptions Options => node.WithinElection(cancellationToken);

    /// <exception cref="Failure">The command names none.</exception>
    public string Horde =>
        node.Horde.Length > 0
            ? node.Horde
            : throw new Failure(
                ExitCode.Usage,
                $"Name a horde with --horde or {HordeNames.Variable}. 'crux horde list' shows them."
            );

    public static async Task<HordeClient> OpenAsync(Session session, CancellationToken cancellationToken)
    {
        var node = session.Node;
        await node.GetAuthorityAsync(cancellationToken);
        var listing = await new HordeDesk.HordeDeskClient(node.Invoker).ReadAsync(
            new() { Full = true },
            node.WithinElection(cancellationToken)
        );
        return new(session, node, session.Options.KeyPath, listing, cancellationToken);
    }

    /// <summary>The words of an option that can be repeated, or have commas.</summary>
    public static string[] Split(string[]? values) =>
        [
            .. (values ?? [])
                .SelectMany(value =>
                    value.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
                )
                .Distinct(),
        ];

    /// <summary>A copy of a stored record to make the next one from. Without the check, a node could have its own changes signed.</summary>
    public async Task<HordeRecord> EditAsync(HordeDocument stored)
    {
        var scrutiny = await node.GetScrutinyAsync(keyPath!, cancellationToken);
        if (!SignerRoles.Judge(Book, scrutiny, keyPath!, node, "signed the present record").Accepts(stored))
            new Doubt(
                $"no present operator has signed this record, so review it: {HordeFormat.Describe(stored.Record)}.",
                Id128.Read(SHA256.HashData(stored.Entry.Value.Span))
            ).Raise(node.Believed);
        return stored.Record.Clone();
    }

    public async Task<HordeOutcome> ChangeAsync(HordeRecord record, Invitation? invitation = null)
    {
        Check(record).BaseRevision = Book.Find(record)?.Entry.Revision ?? 0;
        using var key = OperatorOrders.Read(keyPath!);
        var flock = (await node.GetAuthorityAsync(cancellationToken)).Reply;
        var document = SignedDocument.Sign(
            key.Signer,
            HordeFormat.Kind,
            $"{flock.Bloc}/{flock.Flock}",
            record.ToByteArray()
        );
        return await Calls.ChangeAsync(
            new() { Document = ByteString.CopyFrom(document), Invitation = invitation },
            Options
        );
    }

    /// <summary>Reports a change at once, because the operation may still have to wait for proctor.</summary>
    /// <param name="file">What the operation has written.</param>
    public HordeChangeJson Answer(string horde, string done, HordeOutcome outcome, string? file = null)
    {
        session.Report(OneLine.Of(done));
        outcome.Warnings.ToList().ForEach(session.Warn);
        return new(horde, file);
    }

    public static HordeRecord Check(HordeRecord record) =>
        HordeFormat.FindProblem(record) is { } problem ? throw new Failure(ExitCode.Usage, problem) : record;
}
