using Crux.Intent.Muster;
using Crux.Operations;
using Crux.Operations.Files;
using Crux.Placement.Muster;

namespace Crux.Cli.Begat;

/// <summary>Carries out a rule's <c>publish</c>.</summary>
/// <param name="folder">The project's.</param>
/// <param name="allowsOlder">Whether a build from older sources may become an api's next version.</param>
internal sealed class OutputPublisher(Session session, string folder, bool allowsOlder)
{
    /// <summary>Returns the new instance; null if these bytes are published already.</summary>
    /// <param name="name">An instance, or an api whose next version is taken.</param>
    public async Task<string?> PublishAsync(string path, string name, CancellationToken cancellationToken)
    {
        var checkout = await Checkout.FindAsync(folder, cancellationToken);
        if (!InstanceName.TryParse(name, out var instance, out _))
        {
            var listed = await MusterLookup.ListAsync(
                session.Node,
                new ListMusterRequest { Api = name },
                cancellationToken
            );
            var records = listed
                .Select(it => it.Record)
                .OrderByDescending(record => InstanceName.Parse(record.Instance))
                .ToList();
            instance = InstanceName.Parse(
                records is [var newest, ..] ? MusterRules.NextAfter(newest.Instance) : $"{name}_1"
            );
            using var progress = session.StartProgress();
            using var packed = (
                await Publisher.PackAsync(
                    path,
                    session.KeyPath,
                    instance,
                    exec: null,
                    function: null,
                    progress,
                    cancellationToken
                )
            ).Item2;
            var checksum = packed.Checksum.ToString();
            if (checksum == records.FirstOrDefault()?.Checksum)
                return null;
            if (!allowsOlder && await FindWhyOlderAsync(records, checksum, checkout, cancellationToken) is { } reason)
            {
                throw new Failure(
                    ExitCode.No,
                    $"It was built, but not published as {instance}: {reason}. Update the sources, or add --publish-older."
                );
            }
        }
        var source = checkout is null
            ? null
            : new MusterRecord { SourceCommit = checkout.Commit, SourceUnixSeconds = checkout.UnixSeconds };
        var publication = await Publisher.RunAsync(
            session,
            session.Node,
            session.KeyPath,
            path,
            instance,
            exec: null,
            function: null,
            arch: null,
            source,
            cancellationToken
        );
        return publication.Created ? instance.ToString() : null;
    }

    /// <param name="records">The newest first.</param>
    private static async Task<string?> FindWhyOlderAsync(
        List<MusterRecord> records,
        string checksum,
        Checkout? checkout,
        CancellationToken cancellationToken
    )
    {
        // With commits on both sides, equal bytes prove nothing: a later commit may have undone a change.
        if (checkout is not null && records is [{ SourceCommit.Length: > 0 } newest, ..])
        {
            return await checkout.IsBeforeAsync(newest.SourceCommit, newest.SourceUnixSeconds, cancellationToken)
                ? $"this checkout is at {Abbreviate(checkout.Commit)}, and {newest.Instance} is from the later commit {Abbreviate(newest.SourceCommit)}"
                : null;
        }
        return records.Find(record => record.Checksum == checksum) is { } same
            ? $"it has the same bytes as {same.Instance}, which {records[0].Instance} has replaced"
            : null;
    }

    private static string Abbreviate(string commit) => string.Concat(commit.Take(10));
}
