using Crux.Backups.Repository;
using Crux.Contracts.Instances;
using Crux.Plumbing;

namespace Crux.Backups.Volumes;

/// <summary>Runs restic confined to volumes. It reaches the repository only through the leader.</summary>
internal sealed class ConfinedRestic(LeaderRelay relay, VolumeJob job)
{
    /// <summary>Its exit code when it has saved a snapshot without some files.</summary>
    private const int Incomplete = 3;

    // The launcher keeps only the ends of standard error, and each line of it matters here.
    private const string Command = """exec restic --no-cache "$@" 2>&1""";

    /// <summary>Whether this machine's restic restores holes as holes, as from 0.15 on.</summary>
    public static async Task<bool> WritesHolesAsync(string machine, CancellationToken cancellationToken)
    {
        var help = await new Restic(new(), new(), machine).ReadAsync(
            ["restore", "--help"],
            TimeSpan.FromSeconds(30),
            cancellationToken
        );
        return help.Contains("--sparse", StringComparison.Ordinal);
    }

    /// <summary>Paths that are too long are left out.</summary>
    /// <param name="filesMayVanish">Whether the instance runs meanwhile.</param>
    public Task<Snapshot> BackUpAsync(
        ConfinedShell from,
        string[] arguments,
        bool filesMayVanish,
        Action<long, long> progressed,
        CancellationToken cancellationToken
    )
    {
        return from.WithinAsync(ConfinedShell.StallLimit, RunAsync, cancellationToken);

        async Task<Snapshot> RunAsync(ProgressWatch watch)
        {
            var saved = new Snapshot();
            var errors = new ResticErrors(filesMayVanish);
            var end = await RunResticAsync(from, [.. arguments, "--", .. from.Volumes.Names], FollowAsync, watch);
            var isSaved = end.ExitCode == 0 || (end.ExitCode == Incomplete && errors.AreAllExcused);
            return isSaved && saved.Id.Length > 0 ? saved : throw Explain("backup", from, errors, end);

            async Task FollowAsync(Stream output) =>
                saved = await ResticOutput.FollowBackupAsync(output, NoteProgress, errors.Add, watch.Token);

            void NoteProgress(long doneBytes, long totalBytes)
            {
                watch.Note();
                progressed(doneBytes, totalBytes);
            }
        }
    }

    /// <summary>Writes a snapshot into an incoming copy, and reads it back. Paths that are too long are left out.</summary>
    /// <param name="writesHoles">See <see cref="WritesHolesAsync"/>.</param>
    public async Task RestoreAsync(ConfinedShell to, string id, bool writesHoles, CancellationToken cancellationToken)
    {
        // Without a lock, because one that the lost site has left behind must not stand in the way.
        string[] arguments =
        [
            "restore",
            id,
            "--target",
            ".",
            "--verify",
            "--no-lock",
            "--quiet",
            .. writesHoles ? ["--sparse"] : (string[])[],
        ];
        var errors = new ResticErrors(filesMayVanish: false);
        // It downloads nothing while it reads the files back. A repository that stalls is the leader's to notice.
        var end = await to.WithinAsync(to.SilentLimit, RunAsync, cancellationToken);
        if (errors.HasUnexcused || (end.ExitCode != 0 && !(end.ExitCode == 1 && errors.AreAllExcused)))
            throw Explain("restore", to, errors, end);
        // Without holes the content is the same, so a failure only costs room.
        if (!writesHoles)
            await to.TryRunAsync(VolumeScripts.DigHoles, writes: true, cancellationToken);

        Task<VolumeRunEnd> RunAsync(ProgressWatch watch)
        {
            relay.Received = watch.Note;
            return RunResticAsync(to, arguments, output => ReadAsync(output, watch.Token), watch);
        }

        async Task ReadAsync(Stream output, CancellationToken token)
        {
            using var reader = new StreamReader(output, leaveOpen: true);
            while (await reader.ReadLineAsync(token) is { } line)
                errors.Add(line);
        }
    }

    private BackupException Explain(string verb, ConfinedShell shell, ResticErrors errors, VolumeRunEnd end)
    {
        var messages = (errors.Messages + end.Messages)
            .Replace(job.Password, "(secret)", StringComparison.Ordinal)
            .Replace(job.Token, "(secret)", StringComparison.Ordinal);
        return new(Restic.Describe(verb, shell.Machine, messages, $"exit code {end.ExitCode}."));
    }

    private Task<VolumeRunEnd> RunResticAsync(
        ConfinedShell shell,
        string[] arguments,
        Func<Stream, Task> read,
        ProgressWatch watch
    )
    {
        var run = new VolumeRun(shell.Volumes)
        {
            Command = { "sh", "-c", Command, "sh", arguments },
            Environment = { Restic.VariablesOf(relay.Repository, job.Password) },
            Network = true,
        };
        return shell.RunAsync(run, input: default, read, watch.Token);
    }
}
