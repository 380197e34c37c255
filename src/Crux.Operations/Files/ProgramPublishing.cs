using Crux.Contracts.Files;
using Crux.Pastiche;

namespace Crux.Operations.Files;

/// <summary>Publishes a program from this machine, a registry or a URL.</summary>
public static class ProgramPublishing
{
    public static async Task<Outcome<PublishJson>> RunAsync(
        Session session,
        ProgramUpload program,
        CancellationToken cancellationToken
    )
    {
        var source = program.Source;
        var isUrl = UrlSource.IsUrl(source.Url) && !LocalImage.IsReference(source.Url);
        if (!isUrl && source.Sum is not null)
            throw new Failure(ExitCode.Usage, "--sha256 is only for a URL.");

        var done = await (
            isUrl
                ? PublishUrlAsync(
                    session,
                    await source.ReadAsync(session.Caller, cancellationToken),
                    PublishAsync,
                    cancellationToken
                )
                : PublishAsync(source.Url)
        );
        var record = done.Record;
        return new PublishJson(
            record.Horde,
            record.Api,
            record.Instance,
            record.Checksum,
            record.SizeBytes,
            record.Exec,
            record.Function,
            record.SelfRegistering,
            done.Created,
            done.Holders,
            done.Removed
        );

        Task<Publication> PublishAsync(string local) =>
            Publisher.RunAsync(
                session,
                session.Node,
                session.KeyPath,
                local,
                program.Instance,
                program.Exec,
                program.Function,
                program.Arch,
                extras: null,
                cancellationToken
            );
    }

    // The content comes to this machine, because the operator signs only what crux has packed itself.
    private static async Task<Publication> PublishUrlAsync(
        Session session,
        FetchRequest request,
        Func<string, Task<Publication>> publish,
        CancellationToken cancellationToken
    )
    {
        var node = session.Node;
        // Now, while the connection's deadline has not passed.
        await node.GetAuthorityAsync(cancellationToken);
        request.IsTemporary = true;
        await UrlFetch.FetchAsync(session, request, cancellationToken);
        var folder = Directory.CreateTempSubdirectory("crux-publish-");
        try
        {
            var name = Uri.TryCreate(request.Url, UriKind.Absolute, out var url) ? Path.GetFileName(url.LocalPath) : "";
            var path = Path.Join(folder.FullName, name.Length > 0 && !name.Any(char.IsControl) ? name : "program");
            await Download.SaveAsync(session, Checksum.Parse(request.Checksum), path, cancellationToken);
            return await publish(path);
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }
}
