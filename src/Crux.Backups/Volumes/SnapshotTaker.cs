using System.Globalization;
using System.Text;
using Crux.Backups.Repository;
using Crux.Backups.Rules;
using Crux.Contracts.Instances;
using Crux.Khan.Model;
using Crux.Picket.Hosting;
using Crux.Picket.Volumes;
using Google.Protobuf;

namespace Crux.Backups.Volumes;

/// <summary>Takes one snapshot of an instance's volumes, through a staging copy if the disk has room for one.</summary>
internal sealed class SnapshotTaker(
    PicketSystem picket,
    IncomingCopies copies,
    ConfinedRestic restic,
    ConfinedShell volumes,
    Action<JobNews> tell
)
{
    private const int KeptOutputBytes = 300;

    private readonly SnapshotAccess _access = new(picket);
    private readonly string _owner = volumes.Volumes.Owner;
    private readonly JobNews _result = new();
    private ConfinedShell _volumes = volumes;
    private string[] _command = [];
    private long _addedBytes;

    /// <summary>The snapshot has yet to get its receipt from the leader.</summary>
    /// <param name="flock">See <see cref="Snapshot.Flock"/>.</param>
    public async Task<JobNews> TakeAsync(FolderSettings folder, string flock, CancellationToken cancellationToken)
    {
        _command = SnapshotList.DataCommand(_owner, flock);
        var settings = folder.Merged ?? SnapshotSettings.Default;
        foreach (var (service, own) in folder.Commands)
            await RunCommandAsync(service, own, cancellationToken);
        var measured = await _volumes.TryRunAsync(VolumeScripts.Measure, writes: false, cancellationToken);
        _volumes = _volumes with
        {
            Bytes = long.TryParse(measured, CultureInfo.InvariantCulture, out var bytes) ? bytes : null,
        };

        TreeSurvey survey;
        if (settings.FreezeLimit == TimeSpan.Zero)
        {
            _result.Snapshot = await UploadAsync(
                _volumes,
                "Uploading",
                parent: null,
                filesMayVanish: true,
                cancellationToken
            );
            survey = await _volumes.SurveyAsync(cancellationToken);
        }
        else
        {
            var freezer = new Freezer(_access, _volumes, settings.FreezeLimit, tell);
            _result.Snapshot = await FreezeAndUploadAsync(freezer, cancellationToken);
            survey = freezer.Survey!;
            _result.Snapshot.TreeHash = survey.Hash;
            _result.Snapshot.FrozenMs = Math.Max(1, (long)freezer.Duration.TotalMilliseconds);
        }
        return Describe(survey);
    }

    private JobNews Describe(TreeSurvey survey)
    {
        var snapshot = _result.Snapshot;
        snapshot.Volumes.AddRange(_volumes.Volumes.Names);
        snapshot.AddedBytes = _addedBytes;
        snapshot.DiskBytes = _volumes.Bytes ?? 0;
        snapshot.MissingFiles = survey.MissingCount;
        _result.RawLinks = ByteString.CopyFrom(survey.RawLinks.Span);
        if (survey.FirstMissing is { } missing)
            _result.Warnings.Insert(
                0,
                $"The snapshot of {_owner} lacks {survey.MissingCount} of its entries, and has all others. {missing}"
            );
        return _result;
    }

    private async Task<Snapshot> FreezeAndUploadAsync(Freezer freezer, CancellationToken cancellationToken)
    {
        string reason;
        try
        {
            return await StageAsync(freezer, cancellationToken);
        }
        catch (StagingException problem)
        {
            reason =
                $"{_volumes.Machine} could make no staging copy of {_owner}, so the freeze includes an upload. {problem.Message}";
        }

        try
        {
            _result.Warnings.Add(reason);
            var passes = new DirectPasses(_volumes, freezer, (step, parent, mayVanish, token) =>
                UploadAsync(_volumes, step, parent, mayVanish, token)
            );
            return await passes.RunAsync(cancellationToken);
        }
        catch (Exception problem) when (problem is InstanceRefusedException or BackupException)
        {
            throw new BackupException($"{problem.Message} {reason}");
        }
    }

    private async Task<Snapshot> StageAsync(Freezer freezer, CancellationToken cancellationToken)
    {
        var isCreated = false;
        try
        {
            var wanted = new VolumeChange
            {
                Owner = _owner,
                Names = { _volumes.Volumes.Names },
                IsStaging = true,
            };
            return await copies.UseAsync(wanted, UseAsync, cancellationToken);
        }
        catch (InstanceRefusedException problem) when (!isCreated)
        {
            // As on a disk that is full.
            throw new StagingException(problem.Message);
        }

        Task<Snapshot> UseAsync(VolumeChange copy)
        {
            isCreated = true;
            return new StagedPasses(_access, _volumes, copy, freezer, tell).RunAsync(
                token => UploadAsync(_volumes.On(copy), "Uploading", parent: null, filesMayVanish: false, token),
                cancellationToken
            );
        }
    }

    private async Task<Snapshot> UploadAsync(
        ConfinedShell from,
        string step,
        string? parent,
        bool filesMayVanish,
        CancellationToken cancellationToken
    )
    {
        tell(new() { Step = step });
        var saved = await restic.BackUpAsync(
            from,
            [.. _command, parent is null ? "--force" : $"--parent={parent}"],
            filesMayVanish,
            // Its first totals are of the few files that it has seen so far.
            (done, total) =>
                tell(
                    new()
                    {
                        Step = step,
                        DoneBytes = done,
                        TotalBytes = done == 0 ? 0 : total,
                    }
                ),
            cancellationToken
        );
        _addedBytes += saved.AddedBytes;
        return saved;
    }

    private async Task RunCommandAsync(string service, SnapshotSettings settings, CancellationToken cancellationToken)
    {
        tell(new() { Step = "Running 'before snapshot'" });
        var id = _access.FindRunning(service, _owner)
            ?? throw new BackupException($"{service} does not run, so its 'before snapshot' can't.");
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(settings.CommandLimit);
        byte[] errors = [];
        try
        {
            await foreach (
                var output in picket.ExecAsync(
                    id,
                    settings.Command,
                    AsyncEnumerable.Empty<ReadOnlyMemory<byte>>(),
                    limit.Token
                )
            )
            {
                errors = [.. errors.Concat(output.Error).TakeLast(KeptOutputBytes)];
                if (output is { HasExitCode: true, ExitCode: not 0 })
                {
                    var text = Encoding.UTF8.GetString(errors).ReplaceLineEndings(" ").Trim().TrimEnd('.');
                    throw new BackupException(
                        $"'before snapshot' exited with {output.ExitCode}{(text.Length > 0 ? $": {text}" : "")}."
                    );
                }
            }
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new BackupException(
                $"'before snapshot' did not end within {settings.CommandLimit.TotalSeconds:0} s, and was killed."
            );
        }
    }
}
