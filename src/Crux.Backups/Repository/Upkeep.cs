using System.Text.Json;

namespace Crux.Backups.Repository;

/// <summary>The commands that change or check a repository as a whole.</summary>
internal static class Upkeep
{
    private const int IdsPerCommand = 500,
        MaxLocks = 100;

    private static readonly TimeSpan ShortLimit = TimeSpan.FromMinutes(1),
        Limit = TimeSpan.FromMinutes(10),
        PruneLimit = TimeSpan.FromHours(6);

    /// <summary>A check that counts nothing more for this long is given up.</summary>
    private static readonly TimeSpan CheckLimit = TimeSpan.FromHours(1);

    /// <summary>Creates the repository unless it exists, and fails unless it can be read and written.</summary>
    public static async Task PrepareAsync(this Restic restic, CancellationToken cancellationToken)
    {
        try
        {
            await restic.ProbeAsync(cancellationToken);
        }
        catch (BackupException problem) when (problem.Message.Contains("wrong password", StringComparison.Ordinal))
        {
            throw new BackupException(
                $"{restic.Target.Repository} holds a repository that this root key does not open. Name another prefix."
            );
        }
        catch (BackupException problem)
            when (problem.Message.Contains("unable to open config", StringComparison.Ordinal)
                || problem.Message.Contains("does not exist", StringComparison.Ordinal)
            )
        {
            // It refuses to replace a repository.
            await restic.ReadAsync(["init"], ShortLimit, cancellationToken);
        }
    }

    /// <summary>Makes a snapshot count, and returns it as the repository lists it.</summary>
    /// <param name="rawLinks">See <see cref="JobNews.RawLinks"/>.</param>
    public static async Task<Snapshot> ConfirmAsync(
        this Restic restic,
        Snapshot snapshot,
        ReadOnlyMemory<byte> rawLinks,
        CancellationToken cancellationToken
    )
    {
        var command = SnapshotList.ReceiptCommand(new(snapshot) { HasRawLinks = !rawLinks.IsEmpty });
        var content = rawLinks.IsEmpty ? "The snapshot that the tag 'of' names is complete.\n"u8.ToArray() : rawLinks;
        await restic.RunAsync(new(command, Limit) { Input = content }, (_, _) => Task.CompletedTask, cancellationToken);
        return (await restic.ListAsync(cancellationToken)).Complete.LastOrDefault(it =>
            SnapshotList.HasId(it, snapshot.Id)
        )
            ?? throw new BackupException(
                "The repository does not list the snapshot that was just written. Run 'crux backup verify'."
            );
    }

    /// <summary>What <see cref="ConfirmAsync"/> has got.</summary>
    public static async Task<byte[]> ReadRawLinksAsync(
        this Restic restic,
        Snapshot snapshot,
        CancellationToken cancellationToken
    )
    {
        if (!snapshot.HasRawLinks)
            return [];

        using var content = new MemoryStream();
        await restic.DumpAsync(
            snapshot.Receipt,
            $"/{SnapshotList.ReceiptFile}",
            (output, token) => output.CopyToAsync(content, token),
            cancellationToken
        );
        return content.ToArray();
    }

    public static async Task ForgetAsync(
        this Restic restic,
        IReadOnlyCollection<Snapshot> snapshots,
        CancellationToken cancellationToken
    )
    {
        foreach (
            var ids in snapshots
                .SelectMany(it => new[] { it.Receipt, it.Id })
                .Where(id => id.Length > 0)
                .Chunk(IdsPerCommand)
        )
            await restic.ReadAsync(["forget", "--quiet", .. ids], Limit, cancellationToken);
    }

    public static Task PruneAsync(this Restic restic, CancellationToken cancellationToken) =>
        restic.ReadAsync(["prune", "--quiet"], PruneLimit, cancellationToken);

    public static async Task<List<RepositoryLock>> ListLocksAsync(
        this Restic restic,
        CancellationToken cancellationToken
    )
    {
        var ids = (
            await restic.ReadAsync(["list", "locks", "--no-lock", "--quiet"], ShortLimit, cancellationToken)
        ).Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        var locks = new List<RepositoryLock>();
        foreach (var id in ids.Take(MaxLocks))
        {
            var text = await restic.ReadAsync(
                ["cat", "lock", id, "--no-lock", "--quiet"],
                ShortLimit,
                cancellationToken
            );
            locks.Add(
                ResticOutput.TryParse(text) is { ValueKind: JsonValueKind.Object } held
                    ? new()
                    {
                        Hostname = held.Text("hostname"),
                        Pid = (int)held.Number("pid"),
                        UnixMs = held.UnixMs(),
                    }
                    : throw new BackupException(
                        "A lock in the repository can't be read. Run 'restic unlock --remove-all' while no backup runs."
                    )
            );
        }
        return locks;
    }

    /// <remarks>A plain <c>restic unlock</c> signals the pid in each lock, and a confined restic has written one of its own namespace.</remarks>
    public static Task RemoveAllLocksAsync(this Restic restic, CancellationToken cancellationToken) =>
        restic.ReadAsync(["unlock", "--remove-all"], Limit, cancellationToken);

    /// <summary>Downloads all data, and checks it and every snapshot's references to it.</summary>
    public static Task CheckAsync(this Restic restic, Action<string> tell, CancellationToken cancellationToken) =>
        restic.RunAsync(
            new(["check", "--read-data", "--no-lock", "--no-cache"], CheckLimit),
            async (output, watch) =>
            {
                using var reader = new StreamReader(output, leaveOpen: true);
                var lastCount = "";
                while (await reader.ReadLineAsync(watch.Token) is { } line)
                {
                    tell(line.Trim());
                    // A line such as "[0:07] 50.00%  1 / 2 packs" also comes when only the time has changed.
                    var count = line[(line.IndexOf(']', StringComparison.Ordinal) + 1)..];
                    if (count != lastCount)
                        watch.Note();
                    lastCount = count;
                }
            },
            cancellationToken
        );
}
