using System.Buffers;
using System.Text;
using Crux.Contracts.Instances;
using Crux.Picket.Volumes;
using Crux.Plumbing;
using Crux.Scheduling;
using Grpc.Core;

namespace Crux.Placement.Volumes;

/// <summary>
/// Brings an incoming copy up to date once. The old node lists its files, this one marks those that may differ, and rsync copies.
/// If few entries differ, rsync gets their paths, and does not walk the volumes.
/// </summary>
/// <param name="received">Gets the size of each piece that arrives.</param>
/// <param name="watch">Ends the pass when no program and no node has sent anything for its limit.</param>
internal sealed class CopyPass(
    MoveDuty duty,
    VolumeAccess access,
    MovePeers.MovePeersClient peer,
    FileLedger ledger,
    Action<int> received,
    ProgressWatch watch
)
{
    /// <summary>The exit codes of rsync for files that have changed or vanished under it.</summary>
    private const int Partial = 23,
        Vanished = 24;

    private const int MaxLineBytes = 8 << 10,
        BufferBytes = 64 << 10,
        MaxReasonLength = 300;

    private bool _hasOwners,
        _takesPaths,
        _isLast;

    /// <exception cref="CopyException">A program has failed or stalled, or the last pass has left a difference.</exception>
    /// <exception cref="RpcException">The old node refuses, or can't be reached.</exception>
    /// <exception cref="InstanceRefusedException">The same for this node's launcher.</exception>
    public async Task RunAsync(bool isLast)
    {
        _isLast = isLast;
        try
        {
            await PassAsync(watch.Token);
        }
        catch (Exception) when (watch.HasStalled)
        {
            throw CopyException.ForStall(watch);
        }
    }

    private async Task PassAsync(CancellationToken cancellationToken)
    {
        var listing = await ListAsync(cancellationToken);
        _hasOwners = listing.HasOwners && access.HasOwners;
        _takesPaths = listing.TakesPaths;
        await MarkAsync(cancellationToken);
        // What a list that was cut short lacks would count as deleted.
        var plan = listing is { TakesPaths: true, End.ExitCode: 0 } ? ledger.Plan : null;
        var keptToPlan = plan is { IsUsable: true } && await TryPlanAsync(plan, cancellationToken);
        var isClean = keptToPlan || await CopyAllAsync(cancellationToken);
        ledger.EndPass(isClean && !_isLast ? await SurveyAsync(cancellationToken) : null, keptToPlan);
    }

    // False if anything goes wrong. The walk of all entries then mends it, or names the cause.
    private async Task<bool> TryPlanAsync(CopyPlan plan, CancellationToken cancellationToken)
    {
        if (!plan.Surplus.IsEmpty && !await TryRemoveAsync(plan.Surplus, cancellationToken))
            return false;
        if (plan.Changed.IsEmpty)
            return true;
        var copied = await CopyAsync(plan.Changed, cancellationToken);
        if (!_isLast)
            return copied.ExitCode is 0 or Vanished;
        if (copied.ExitCode != 0)
            return false;
        var compared = await SyncAsync(CopyKind.Comparison, plan.Changed, cancellationToken);
        return compared.ExitCode == 0 && FindDifference(compared) is null;
    }

    // Returns whether rsync has copied all that it found.
    private async Task<bool> CopyAllAsync(CancellationToken cancellationToken)
    {
        var copied = await CopyAsync(paths: default, cancellationToken);
        // rsync gives no file its time that it has failed to copy, so the next pass copies that again.
        var isOvertaken =
            !_isLast && copied.ExitCode is Partial or Vanished && !CopyCommands.WillRecur(copied.Messages);
        if (!isOvertaken)
            Demand(copied);
        if (!_isLast)
            return copied.ExitCode != Partial;
        var compared = await SyncAsync(CopyKind.Comparison, paths: default, cancellationToken);
        Demand(compared);
        if (FindDifference(compared) is { } first)
            throw new CopyException($"The copy {Shorten(first)}.", willRecur: true);
        return true;
    }

    // Without paths, it copies all.
    private async Task<VolumeRunEnd> CopyAsync(ReadOnlyMemory<byte> paths, CancellationToken cancellationToken)
    {
        if (!ledger.Sparse.Bytes.IsEmpty)
        {
            // Its result does not count: the next run mends it, or names the cause.
            var sparse = _takesPaths && ledger.Sparse.IsComplete ? ledger.Sparse.Bytes : paths;
            await SyncAsync(CopyKind.Holes, sparse, cancellationToken);
        }
        return await SyncAsync(_isLast ? CopyKind.Last : CopyKind.Early, paths, cancellationToken);
    }

    private static string? FindDifference(VolumeRunEnd compared) =>
        compared
            .Messages.Split('\n')
            .FirstOrDefault(line => line.StartsWith(CopyCommands.Difference, StringComparison.Ordinal));

    private static void Demand(VolumeRunEnd end)
    {
        if (end.ExitCode == 0)
            return;
        var lines = end.Messages.Split('\n');
        var reason = lines.FirstOrDefault(CopyCommands.WillRecur) ?? lines[0];
        throw new CopyException(
            $"Copying failed with exit code {end.ExitCode}: {Shorten(reason)}.",
            CopyCommands.WillRecur(reason)
        );
    }

    private static string Shorten(string line) =>
        string.Concat(line.EnumerateRunes().Take(MaxReasonLength)).TrimEnd('.');

    // Null if the program has ended before.
    private static async Task<string?> ReadLineAsync(VolumeProcess process, CancellationToken cancellationToken)
    {
        var line = new byte[MaxLineBytes];
        for (var length = 0; length < line.Length; length++)
        {
            if (await CopyStreams.ReadAsync(process, line.AsMemory(length, 1), cancellationToken) == 0)
                break;
            if (line[length] == '\n')
                return Encoding.UTF8.GetString(line, 0, length);
        }
        return null;
    }

    private CopyRequest RequestOf() =>
        new()
        {
            Owner = duty.Owner,
            Id = duty.Id,
            IsLast = _isLast,
        };

    // A file that is missing from the list counts as changed, so a failure of the program does no harm. Returns the last reply.
    private async Task<CopyPart> ListAsync(CancellationToken cancellationToken)
    {
        ledger.BeginPass();
        var entries = new EntrySplitter(ledger.Add);
        var last = new CopyPart();
        using var call = peer.ListFiles(RequestOf(), cancellationToken: cancellationToken);
        await foreach (var part in call.ResponseStream.ReadAllAsync(cancellationToken))
        {
            watch.Note();
            entries.Add(part.Data.Span);
            last = part;
        }
        return last;
    }

    // Now, so that the last pass need not. Nothing else changes the copy. Null if it fails.
    private async Task<HashList?> SurveyAsync(CancellationToken cancellationToken)
    {
        await using var process = await access.StartAsync(CopyCommands.Survey(duty), cancellationToken);
        var held = new HashList();
        var entries = new EntrySplitter(entry => held.Add(entry));
        var buffer = new byte[BufferBytes];
        while (await CopyStreams.ReadAsync(process, buffer, cancellationToken) is > 0 and var count)
        {
            watch.Note();
            entries.Add(buffer.AsSpan(0, count));
        }
        return (await process.WaitAsync(cancellationToken)).ExitCode == 0 ? held : null;
    }

    private async Task<bool> TryRemoveAsync(ReadOnlyMemory<byte> paths, CancellationToken cancellationToken)
    {
        await using var process = await access.StartAsync(CopyCommands.Remove(duty), cancellationToken);
        var isSent = await CopyStreams.TryWriteAsync(process, paths, cancellationToken);
        process.EndInput();
        var end = await process.WaitAsync(cancellationToken);
        watch.Note();
        return isSent && end.ExitCode == 0;
    }

    private async Task MarkAsync(CancellationToken cancellationToken)
    {
        await using var process = await access.StartAsync(
            CopyCommands.Mark(duty, Random.Shared.Next(1_000, 10_000_000)),
            cancellationToken
        );
        var changed = new ArrayBufferWriter<byte>();
        var isListed = false;
        var paths = new EntrySplitter(entry =>
        {
            isListed = entry.IsEmpty;
            if (entry is not [var type, _, .. var path])
                return;
            ledger.Plan?.AddHeld(type, path);
            if (type != 'f' || ledger.IsUnchanged(path))
                return;
            changed.Write(path);
            changed.Write("\0"u8);
        });
        var buffer = new byte[BufferBytes];
        while (!isListed && await CopyStreams.ReadAsync(process, buffer, cancellationToken) is > 0 and var count)
        {
            watch.Note();
            paths.Add(buffer.AsSpan(0, count));
            await CopyStreams.TryWriteAsync(process, changed.WrittenMemory, cancellationToken);
            changed.ResetWrittenCount();
        }
        process.EndInput();
        Demand(await process.WaitAsync(cancellationToken));
    }

    // Without paths, it copies all.
    private async Task<VolumeRunEnd> SyncAsync(
        CopyKind kind,
        ReadOnlyMemory<byte> paths,
        CancellationToken cancellationToken
    )
    {
        var run = CopyCommands.Client(duty, kind, _hasOwners, paths.Length);
        await using var client = await access.StartAsync(run, cancellationToken);
        if (!paths.IsEmpty)
            await CopyStreams.TryWriteAsync(client, paths, cancellationToken);
        VolumeRunEnd? server = null;
        if (await ReadLineAsync(client, cancellationToken) is { } line)
        {
            var request = RequestOf();
            request.Options.AddRange(CopyCommands.OptionsIn(line));
            server = await RelayAsync(client, request, cancellationToken);
        }
        client.EndInput();
        var end = await client.WaitAsync(cancellationToken);
        // It is a success only if both ends say so.
        return new VolumeRunEnd
        {
            ExitCode = end.ExitCode != 0 ? end.ExitCode : server?.ExitCode ?? -1,
            Messages = $"{server?.Messages}\n{end.Messages}".Trim(),
        };
    }

    // Returns how the server has ended; null if the client has ended first.
    private async Task<VolumeRunEnd?> RelayAsync(
        VolumeProcess client,
        CopyRequest request,
        CancellationToken cancellationToken
    )
    {
        using var call = peer.Sync(cancellationToken: cancellationToken);
        await call.RequestStream.WriteAsync(new CopyPart { Request = request }, cancellationToken);
        VolumeRunEnd? end = null;
        await Loops.UntilFirstEndsAsync(cancellationToken, ReceiveAsync, async token =>
        {
            // A write fails when the call has ended; the replies tell how.
            await SendAsync(token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await Task.Delay(Timeout.InfiniteTimeSpan, token);
        });
        return end;

        async Task SendAsync(CancellationToken token)
        {
            await CopyStreams.SendAsync(client, call.RequestStream, watch.Note, token);
            await call.RequestStream.CompleteAsync();
        }

        async Task ReceiveAsync(CancellationToken token)
        {
            await foreach (var part in call.ResponseStream.ReadAllAsync(token))
            {
                watch.Note();
                end = part.End;
                received(part.Data.Length);
                if (!part.Data.IsEmpty && !await CopyStreams.TryWriteAsync(client, part.Data.Memory, token))
                    return;
            }
        }
    }
}
