using System.Text;
using Crux.Begat;
using Crux.Begat.Storage;
using Crux.Contracts.Files;
using Crux.Documents;
using Crux.Node.Security;
using Crux.Operations;
using Crux.Operations.Files;
using Crux.Operations.Info;
using Crux.Pastiche;
using Crux.Store.Wire;
using Google.Protobuf;
using Grpc.Core;

namespace Crux.Cli.Begat;

/// <summary>
/// The history in group info and the outputs in pastiche. A record is the step's key and its outputs' digests, signed by the operator who built it:
/// what comes from here may be published, so a node must not be able to forge it.
/// </summary>
/// <param name="quiet">For transfers. They run side by side, and would mix their progress lines and warnings.</param>
internal sealed class FlockCache(
    Session session,
    Session quiet,
    OrderScrutiny scrutiny,
    Dictionary<string, ByteString> records
) : ISharedCache, IDisposable
{
    private const string Prefix = "begat/",
        Kind = "begat v1";

    /// <summary>Beyond this the oldest records go. A node holds at most 10,000 files.</summary>
    private const int MaxOutputs = 4_000;
    private const int MaxTransfers = 4,
        MaxWrites = 100;

    private readonly Store.Wire.Info.InfoClient _info = new(session.Node.Invoker);
    private readonly OperatorKey _key = OperatorOrders.Read(session.KeyPath);
    private readonly SemaphoreSlim _transfers = new(MaxTransfers);
    private readonly Lock _gate = new();
    private readonly Dictionary<string, string[]?> _checked = [];
    private int _stored;
    private volatile bool _isStoreFailing;

    /// <summary>The first thing that went wrong; null if nothing did.</summary>
    public string? Warning { get; private set; }

    private string FlockId => $"{scrutiny.Claimed.Reply.Bloc}/{scrutiny.Claimed.Reply.Flock}";

    public static async Task<FlockCache> OpenAsync(Session session, Session quiet, CancellationToken cancellationToken)
    {
        var scrutiny = await session.Node.GetScrutinyAsync(session.KeyPath, cancellationToken);
        if (session.Node.Horde.Length > 0)
            return new FlockCache(session, quiet, scrutiny, [])
            {
                Warning = "A horde has no shared cache, so only this machine's was used.",
            };
        var listing = await new Store.Wire.Info.InfoClient(session.Node.Invoker).ListAllAsync(
            Prefix,
            session.Node.WithinElection(cancellationToken)
        );
        return new FlockCache(
            session,
            quiet,
            scrutiny,
            listing.Items.ToDictionary(item => item.Key[Prefix.Length..], item => item.Value)
        );
    }

    public string[]? Find(string key)
    {
        lock (_gate)
            return _checked.TryGetValue(key, out var known) ? known : _checked[key] = Verify(key);
    }

    public Task FetchAsync(string digest, string path, CancellationToken cancellationToken) =>
        TryAsync(() => Download.SaveAsync(quiet, ChecksumOf(digest), path, cancellationToken), cancellationToken);

    public async Task StoreAsync(
        string key,
        string[] digests,
        Func<string, string> pathOf,
        CancellationToken cancellationToken
    )
    {
        if (
            session.Node.Horde.Length > 0
            || Interlocked.Add(ref _stored, digests.Length) > MaxOutputs
            || await TryAsync(UploadAsync, cancellationToken)
        )
            return;
        _isStoreFailing = true;

        async Task UploadAsync()
        {
            if (_isStoreFailing)
                return;
            using var progress = quiet.StartProgress();
            foreach (var digest in digests)
            {
                using var upload = await Upload.OfFileAsync(pathOf(digest), progress, cancellationToken);
                await upload.SendAsync(quiet, quiet.Node, FileMarks.None, progress, cancellationToken);
            }
            var write = new Write { Key = Prefix + key };
            lock (_gate)
                write.Value = ByteString.CopyFrom(
                    SignedDocument.Sign(
                        _key.Signer,
                        Kind,
                        FlockId,
                        Encoding.ASCII.GetBytes(string.Join(' ', [key, .. digests]))
                    )
                );
            await _info.CommitAsync(
                new CommitRequest { Writes = { write } },
                session.Node.WithinElection(cancellationToken)
            );
        }
    }

    public OutputPublisher CreatePublisher(string folder, bool allowsOlder) => new(session, folder, allowsOlder);

    /// <summary>Removes the oldest records beyond the limit, and the files that only they name.</summary>
    public Task TrimAsync(CancellationToken cancellationToken) =>
        _stored == 0
            ? Task.CompletedTask
            : TryAsync(
                async () =>
                {
                    var outputs = 0;
                    var isOld = (await _info.ListAllAsync(Prefix, session.Node.WithinElection(cancellationToken)))
                        .Items.OrderByDescending(item => item.Revision)
                        .Select(item => (item.Key, Files: WordsOf(item.Value).Skip(1).Select(ChecksumOf).ToList()))
                        .ToLookup(it => (outputs += it.Files.Count) > MaxOutputs);
                    var releases = isOld[true]
                        .SelectMany(it => it.Files)
                        .Except(isOld[false].SelectMany(it => it.Files))
                        .Select(sum => ReleasedFiles.Release(sum, DateTimeOffset.UtcNow));
                    foreach (
                        var writes in releases
                            .Select(it => new Write { Key = it.Key, Value = ByteString.CopyFrom(it.Value) })
                            .Concat(isOld[true].Select(it => new Write { Key = it.Key }))
                            .Chunk(MaxWrites)
                    )
                        await _info.CommitAsync(
                            new CommitRequest { Writes = { writes }, Force = true },
                            session.Node.WithinElection(cancellationToken)
                        );
                },
                cancellationToken
            );

    public void Dispose()
    {
        _key.Dispose();
        _transfers.Dispose();
    }

    private static Checksum ChecksumOf(string digest) => Checksum.Parse(Digests.HexOf(digest));

    private static string[] WordsOf(ByteString record) =>
        SignedDocument.TryRead(record.Memory, out var document)
        && Encoding.ASCII.GetString(document.Body.Span).Split(' ') is var words
        && Array.TrueForAll(words, Digests.IsValid)
            ? words
            : [];

    private string[]? Verify(string key)
    {
        if (
            !records.TryGetValue(key, out var record)
            || WordsOf(record) is not [var signedKey, .. var digests]
            || signedKey != key
            || !SignedDocument.TryRead(record.Memory, out var document)
        )
            return null;
        return
            document.FindProblem(Kind, FlockId, signer =>
                SignerRoles.Prove(scrutiny, session.KeyPath, session.Node.Believed, signer, "built this output")
            )
                is null
            ? digests
            : null;
    }

    private async Task<bool> TryAsync(Func<Task> call, CancellationToken cancellationToken)
    {
        await _transfers.WaitAsync(cancellationToken);
        try
        {
            await call();
            return true;
        }
        catch (Exception problem)
            when (problem is RpcException or Failure or IOException && !cancellationToken.IsCancellationRequested)
        {
            Warning ??=
                $"The flock's cache was not fully used: {(problem as RpcException)?.Status.Detail ?? problem.Message}";
            return false;
        }
        finally
        {
            _transfers.Release();
        }
    }
}
