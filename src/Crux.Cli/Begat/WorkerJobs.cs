using System.Runtime.InteropServices;
using System.Security.Cryptography;
using Crux.Intent;
using Crux.Operations;
using Crux.Operations.Lists;
using Crux.Operations.Services;
using Crux.Placement;
using Crux.Scheduling;
using Grpc.Core;

namespace Crux.Cli.Begat;

/// <summary>Applies and deletes the jobs in which remote recipes run. Each has a list of its own, so one can be added while the others work.</summary>
/// <param name="settings">Further lines for a job's block.</param>
internal sealed class WorkerJobs(PlacementClient client, string keyPath, string[] settings)
{
    /// <summary>A worker locks this file. Its job ends when the lock is free, so a killed build leaves nothing running.</summary>
    public const string LockFile = "busy";

    private const string Prefix = "begat",
        Heading = "# Written by 'crux begat --remote'.\n";
    private const int StartSeconds = 60,
        NameLetters = 8;

    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(100),
        CleanUpLimit = TimeSpan.FromSeconds(5);

    private readonly List<string> _lists = [];

    /// <summary>Not thread-safe.</summary>
    public async Task<InstanceState> StartAsync(CancellationToken cancellationToken)
    {
        var name = Prefix + RandomNumberGenerator.GetString("abcdefghijklmnopqrstuvwxyz", NameLetters);
        // It exits with 1 because the record of a job that succeeded is kept for ever.
        var file = new ListFile(
            "--remote-setting",
            name,
            $$"""
            {{Heading}}once {{name}} where arch == "{{RuntimeInformation.OSArchitecture.ToString().ToLowerInvariant()}}" {
              exec "/bin/sh" "-c" "sleep {{StartSeconds}}; flock {{LockFile}} false"
              {{string.Join("\n  ", settings)}}
            }
            """
        );
        if (file.Errors is [var error, ..])
            throw new Failure(ExitCode.Usage, $"--remote-setting: {error.Message} {error.Suggestion}");
        _lists.Add(name);
        await ListChanges.ApplyFileAsync(client, file, keyPath, ApplyTerms.Plain, cancellationToken);
        for (
            var until = DateTime.UtcNow.AddSeconds(StartSeconds);
            DateTime.UtcNow < until;
            await Task.Delay(Poll, cancellationToken)
        )
        {
            var state = await client.GetStateAsync(new StateRequest { List = name }, cancellationToken);
            if (state.Instances is [{ Status.Pid: > 0 } instance, ..])
                return instance;
            if (state.Services is [{ Unplaced: > 0 } job])
                throw new Failure(ExitCode.No, PlacementText.Shortfall(job.Name, job.Wanted, job.Unplaced, job.Rules));
            if (EndOf(state) is { } ended)
                throw new Failure(ExitCode.No, ended.Failure);
        }
        throw new Failure(ExitCode.No, $"It took longer than {StartSeconds} s. See 'crux events'.");
    }

    /// <summary>Deletes this build's lists, and those that killed builds have left. Returns whether it could.</summary>
    public async Task<bool> DeleteAsync()
    {
        if (_lists.Count == 0)
            return true;
        using var limit = new CancellationTokenSource(CleanUpLimit);
        try
        {
            await Task.WhenAll(
                (await client.GetListsAsync("", limit.Token))
                    .Where(list => list.Name.StartsWith(Prefix, StringComparison.Ordinal))
                    .Select(async list =>
                    {
                        if (_lists.Contains(list.Name) || await IsLeftOverAsync(list.Name, limit.Token))
                            await client.Calls.DeleteAsync(
                                new NameRequest { Name = list.Name },
                                client.Options(limit.Token)
                            );
                    })
            );
            return true;
        }
        catch (Exception problem) when (problem is RpcException or OperationCanceledException)
        {
            return false;
        }
    }

    private async Task<bool> IsLeftOverAsync(string name, CancellationToken cancellationToken) =>
        EndOf(await client.GetStateAsync(new StateRequest { List = name }, cancellationToken)) is not null
        && await client.GetListsAsync(name, cancellationToken) is [var list]
        && list.Source.StartsWith(Heading, StringComparison.Ordinal);

    private static JobRun? EndOf(PlacementState state) =>
        state.Services is [{ Job.Record.Runs: [{ EndedUnixMs: > 0 } run, ..] }] ? run : null;
}
