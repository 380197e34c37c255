using Crux.Contracts.Files;
using Crux.Pastiche;

namespace Crux.Operations.Files;

/// <summary>Stores, fetches and lists the flock's files.</summary>
public static class StoredFiles
{
    public static async Task<Outcome<PutJson>> PutAsync(
        Session session,
        string path,
        CancellationToken cancellationToken
    )
    {
        using var progress = session.StartProgress();
        using var upload = await Upload.OfFileAsync(path, progress, cancellationToken);
        var holders = await upload.SendAsync(session, session.Node, FileMarks.Standalone, progress, cancellationToken);
        return new PutJson(upload.Checksum.ToString(), upload.SizeBytes, holders);
    }

    public static async Task<Outcome<GetJson>> GetAsync(
        Session session,
        FileDownload request,
        CancellationToken cancellationToken
    )
    {
        var sizeBytes = await Download.SaveAsync(session, request.Sum, request.Path, cancellationToken);
        return new GetJson(request.Sum.ToString(), sizeBytes, request.Path);
    }

    public static async Task<Outcome<FileListJson>> ListAsync(
        Session session,
        NoRequest _,
        CancellationToken cancellationToken
    )
    {
        var node = session.Node;
        var listing = await new FileDesk.FileDeskClient(node.Invoker).ListAsync(
            new ListFilesRequest(),
            node.Within(cancellationToken)
        );
        WarnAbout(session, listing);
        return new FileListJson([.. listing.Files.Select(FileJson.Of)]);
    }

    public static async Task<Outcome<FileLocation>> LocateAsync(
        Session session,
        Checksum wanted,
        CancellationToken cancellationToken
    )
    {
        var node = session.Node;
        var listing = await new FileDesk.FileDeskClient(node.Invoker).ListAsync(
            new ListFilesRequest { Checksums = { wanted.ToString() } },
            node.Within(cancellationToken)
        );
        var file = listing.Files.FirstOrDefault() ?? new FileLocation { Checksum = wanted.ToString() };
        WarnAbout(session, listing);
        return new(file, file.Holders.Count > 0 ? ExitCode.Ok : ExitCode.No);
    }

    public static void WarnAbout(Session session, FileListing listing)
    {
        if (listing.Partial)
            session.Warn("The leader did not answer, so files and holders may be missing. See 'crux leader'.");
        if (listing.Truncated)
            session.Warn(
                $"Only the first {PasticheLimits.MaxListedFiles:N0} files are listed. Ask for others with 'crux files where SUM'."
            );
    }
}
