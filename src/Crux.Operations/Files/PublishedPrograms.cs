using Crux.Intent.Muster;
using Crux.Pastiche;
using Crux.Placement.Muster;
using Crux.Protos;

namespace Crux.Operations.Files;

/// <summary>Lists what is published, where it is held, and where it runs.</summary>
public static class PublishedPrograms
{
    public static async Task<Outcome<PublishedListing>> ListAsync(
        Session session,
        MusterFilter filter,
        CancellationToken cancellationToken
    )
    {
        var node = session.Node;
        var found = await MusterLookup.ListAsync(
            node,
            new ListMusterRequest { Api = filter.Api ?? "", Instance = filter.Instance?.ToString() ?? "" },
            cancellationToken
        );
        var within = node.WithinElection(cancellationToken);
        var listing =
            found.Count == 0
                ? new FileListing()
                : await new FileDesk.FileDeskClient(node.Invoker).ListAsync(
                    new ListFilesRequest { Checksums = { found.Select(it => it.Record.Checksum).Distinct() } },
                    within
                );
        var services = await node.Operator.ListServicesAsync(new ListServicesRequest(), within);
        var files = listing.Files.ToLookup(file => file.Checksum);
        var running = services.Entries.ToLookup(entry => entry.Instance, entry => entry.NetId.Split(':')[0]);
        var rows = found.ConvertAll(it =>
            Describe(
                it.Record,
                it.Entry.Publisher,
                files[it.Record.Checksum].FirstOrDefault(),
                running[it.Record.Instance]
            )
        );

        foreach (var (record, _, entry) in found.Where(it => it.Entry.Problem.Length > 0))
            session.Warn(
                $"{record.Instance} can't be used in a new list: {entry.Problem}. "
                    + (
                        MusterRules.NeedsApproval(record)
                            ? $"Run 'crux muster approve {record.Instance}'."
                            : "Run 'crux publish' again with the same files."
                    )
            );
        StoredFiles.WarnAbout(session, listing);
        if (found.Count > 0)
            session.Warn(Words.About(services.Steward, services.Note));
        return new(new(rows, files), found.Count == 0 && filter.IsSet ? ExitCode.No : ExitCode.Ok);
    }

    private static MusterRecordJson Describe(
        MusterRecord record,
        string publisher,
        FileLocation? file,
        IEnumerable<string> running
    ) =>
        new(
            record.Horde,
            record.Api,
            record.Instance,
            record.Filename,
            record.Function,
            Words.At(record.PublishedUnixMs),
            record.Checksum,
            record.SizeBytes,
            record.Exec,
            record.SelfRegistering,
            publisher,
            file is null ? [] : FileJson.Of(file).Holders,
            [.. running.Distinct().Order(NaturalOrder.Instance)]
        );
}
