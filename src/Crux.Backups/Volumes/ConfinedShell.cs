using System.Text;
using Crux.Backups.Repository;
using Crux.Contracts.Instances;
using Crux.Picket.Volumes;
using Crux.Plumbing;

namespace Crux.Backups.Volumes;

/// <summary>Runs programs where they see nothing of the machine's data but the volumes of one instance. Each has a deadline.</summary>
/// <param name="Volumes">Which they are. It has no command yet.</param>
/// <param name="Machine">What messages call this machine.</param>
internal sealed record ConfinedShell(VolumeAccess Access, VolumeRun Volumes, TimeProvider Time, string Machine)
{
    /// <summary>A program that reports its progress is given up after this long without any.</summary>
    public static readonly TimeSpan StallLimit = TimeSpan.FromMinutes(10);

    /// <summary>No disk that works is slower.</summary>
    private const long SlowestBytesPerSecond = 4 << 20;

    private const int ChunkBytes = 64 << 10;

    private static readonly TimeSpan MaxSilentLimit = TimeSpan.FromDays(7);

    /// <summary>The size of the volumes; null if it is unknown.</summary>
    public long? Bytes { get; init; }

    /// <summary>The deadline of a step that may read or write all data, and reports no progress.</summary>
    public TimeSpan SilentLimit =>
        Bytes is { } bytes
            ? StallLimit + TimeSpan.FromSeconds(Math.Min(bytes / SlowestBytesPerSecond, MaxSilentLimit.TotalSeconds))
            : TimeSpan.FromHours(1);

    /// <summary>The same on an incoming copy of the volumes.</summary>
    public ConfinedShell On(VolumeChange copy) => this with { Volumes = new(Volumes) { Incoming = copy.Id } };

    /// <summary>Runs one of the <see cref="VolumeScripts"/>, without network or secrets. Returns its output; null if it has failed.</summary>
    public async Task<string?> TryRunAsync(string script, bool writes, CancellationToken cancellationToken)
    {
        var (end, output) = await RunAsync(new(RunOf(script)) { Writes = writes }, input: default, cancellationToken);
        return end.ExitCode == 0 ? output : null;
    }

    public VolumeRun RunOf(string script) =>
        new(Volumes) { Command = { VolumeScripts.CommandOf(script, Volumes.Names) } };

    public async Task<(VolumeRunEnd End, string Output)> RunAsync(
        VolumeRun run,
        ReadOnlyMemory<byte> input,
        CancellationToken cancellationToken
    )
    {
        using var output = new MemoryStream();
        var end = await WithinAsync(
            SilentLimit,
            watch => RunAsync(run, input, stream => stream.CopyToAsync(output, watch.Token), watch.Token),
            cancellationToken
        );
        return (end, Encoding.UTF8.GetString(output.ToArray()));
    }

    /// <exception cref="BackupException">Something can't be read.</exception>
    public Task<TreeSurvey> SurveyAsync(CancellationToken cancellationToken) =>
        WithinAsync(StallLimit, SurveyAsync, cancellationToken);

    /// <summary>For a change that may flush all data.</summary>
    public Task ChangeAsync(VolumeChange change, CancellationToken cancellationToken) =>
        WithinAsync(
            SilentLimit,
            async watch =>
            {
                await Access.ChangeAsync(change, watch.Token);
                return true;
            },
            cancellationToken
        );

    /// <summary>Does some work, and fails if it notes no progress for so long.</summary>
    public async Task<T> WithinAsync<T>(
        TimeSpan limit,
        Func<ProgressWatch, Task<T>> work,
        CancellationToken cancellationToken
    )
    {
        using var watch = new ProgressWatch(limit, Time, cancellationToken);
        try
        {
            return await work(watch);
        }
        catch (Exception) when (watch.HasStalled)
        {
            throw new BackupException(
                $"A step on {Machine} made no progress for {limit.TotalMinutes:0} minutes, and was undone. Check the disk of its volumes."
            );
        }
    }

    /// <summary>Without a deadline of its own.</summary>
    public async Task<VolumeRunEnd> RunAsync(
        VolumeRun run,
        ReadOnlyMemory<byte> input,
        Func<Stream, Task> read,
        CancellationToken cancellationToken
    )
    {
        await using var process = await Access.StartAsync(run, cancellationToken);
        if (!input.IsEmpty)
            await process.Stream.WriteAsync(input, cancellationToken);
        process.EndInput();
        await read(process.Stream);
        return await process.WaitAsync(cancellationToken);
    }

    private async Task<TreeSurvey> SurveyAsync(ProgressWatch watch)
    {
        var survey = new TreeSurvey();
        var end = await RunAsync(RunOf(TreeSurvey.Script), input: default, ReadAsync, watch.Token);
        if (end.Messages.Length == 0 && survey.IsComplete)
            return survey;

        var reason = ResticOutput.Summarize(end.Messages) ?? "The program was killed.";
        throw new BackupException($"{Machine} can't list all files of {Volumes.Owner}: {reason}");

        async Task ReadAsync(Stream output)
        {
            var buffer = new byte[ChunkBytes];
            while (await output.ReadAsync(buffer, watch.Token) is > 0 and var count)
            {
                watch.Note();
                survey.Add(buffer.AsSpan(0, count));
            }
        }
    }
}
