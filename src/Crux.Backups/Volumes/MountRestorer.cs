using Crux.Backups.Repository;
using Crux.Contracts.Instances;

namespace Crux.Backups.Volumes;

/// <summary>Puts a complete copy that has mounts in the place of an instance's data.</summary>
/// <remarks>Until the commit the old data is whole. After it the copy is, and no instance starts before the exchange has ended.</remarks>
/// <param name="mounts">See <see cref="VolumeChange.Mounts"/>.</param>
internal sealed class MountRestorer(ConfinedShell shell, ulong id, IReadOnlyDictionary<string, string> mounts)
{
    private readonly Dictionary<string, string> _filled = mounts.Where(it => it.Value.Length > 0).ToDictionary();

    /// <summary>The paths that hold data. It fails if the node lacks one, or does not consent to it.</summary>
    public async Task<List<string>> ListFilledAsync(CancellationToken cancellationToken)
    {
        if (_filled.Count == 0)
            return [];

        var (end, output) = await shell.RunAsync(RunOf(MountScripts.ListFilled), input: default, cancellationToken);
        Demand(end);
        return [.. output.Split('\n').Where(_filled.ContainsKey).Select(name => _filled[name])];
    }

    /// <summary>Copies the new content beside the old.</summary>
    public Task PrepareAsync(CancellationToken cancellationToken) =>
        RunAsync(MountScripts.Prepare, isCommitted: false, cancellationToken);

    public Task AbortAsync(CancellationToken cancellationToken) =>
        RunAsync(MountScripts.Abort, isCommitted: false, cancellationToken);

    public Task CommitAsync(CancellationToken cancellationToken) =>
        ChangeAsync(VolumeChangeKind.Commit, cancellationToken);

    /// <summary>After the commit. It can be repeated.</summary>
    public async Task FinishAsync(CancellationToken cancellationToken)
    {
        await RunAsync(MountScripts.Exchange, isCommitted: true, cancellationToken);
        await ChangeAsync(VolumeChangeKind.Replace, cancellationToken);
    }

    private Task ChangeAsync(VolumeChangeKind kind, CancellationToken cancellationToken) =>
        shell.ChangeAsync(
            new()
            {
                Kind = kind,
                Owner = shell.Volumes.Owner,
                Id = id,
            },
            cancellationToken
        );

    private VolumeRun RunOf(string script) =>
        new()
        {
            Owner = shell.Volumes.Owner,
            Names = { _filled.Keys },
            Mounts = { _filled },
            Command = { VolumeScripts.CommandOf(script, _filled.Keys) },
        };

    private async Task RunAsync(string script, bool isCommitted, CancellationToken cancellationToken)
    {
        if (_filled.Count == 0)
            return;

        var run = new VolumeRun(RunOf(script))
        {
            SourceCopy = id,
            SourceCommitted = isCommitted,
            Environment = { ["COPY"] = $"{id}" },
        };
        Demand((await shell.RunAsync(run, input: default, cancellationToken)).End);
    }

    private void Demand(VolumeRunEnd end)
    {
        if (end.ExitCode == 0)
            return;

        var messages = _filled.Aggregate(end.Messages, (text, mount) =>
            text.Replace(mount.Key, mount.Value, StringComparison.Ordinal)
        );
        var reason = ResticOutput.Summarize(messages) ?? $"exit code {end.ExitCode}.";
        throw new BackupException($"{shell.Machine} can't restore {string.Join(" and ", _filled.Values)}: {reason}");
    }
}
