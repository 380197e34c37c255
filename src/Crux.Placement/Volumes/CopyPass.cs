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
        MaxReasonLength = 300;

    /// <exception cref="CopyException">A program has failed or stalled, or the last pass has left a difference.</exception>
    /// <exception cref="RpcException">The old node refuses, or can't be reached.</exception>
    /// <exception cref="InstanceRefusedException">The same for this node's launcher.</exception>
    public async Task RunAsync(bool isLast)
    {
        try
        {
            await CopyAsync(isLast, watch.Token);
        }
        catch (Exception) when (watch.HasStalled)
        {
            throw CopyException.ForStall(watch);
        }
    }

    private async Task CopyAsync(bool isLast, CancellationToken cancellationToken)
    {
        var hasOwners = await ListAsync(isLast, cancellationToken) && access.HasOwners;
        await MarkAsync(cancellationToken);
        var copied = await SyncAsync(isLast ? CopyKind.Last : CopyKind.Early, hasOwners, cancellationToken);
        // rsync gives no file its time that it has failed to copy, so the next pass copies that again.
        var isOvertaken = !isLast && copied.ExitCode is Partial or Vanished && !CopyCommands.WillRecur(copied.Messages);
        if (!isOvertaken)
            Demand(copied);
        ledger.EndPass();
        if (!isLast)
            return;
        var compared = await SyncAsync(CopyKind.Comparison, hasOwners, cancellationToken);
        Demand(compared);
        if (
            compared
                .Messages.Split('\n')
                .FirstOrDefault(line => line.StartsWith(CopyCommands.Difference, StringComparison.Ordinal)) is
            { } first
        )
            throw new CopyException($"The copy {Shorten(first)}.", willRecur: true);
    }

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

    private CopyRequest RequestOf(bool isLast) =>
        new()
        {
            Owner = duty.Owner,
            Id = duty.Id,
            IsLast = isLast,
        };

    // A file that is missing from the list counts as changed, so a failure of the program does no harm. Returns CopyPart.HasOwners.
    private async Task<bool> ListAsync(bool isLast, CancellationToken cancellationToken)
    {
        ledger.BeginPass();
        var entries = new EntrySplitter(ledger.Add);
        var hasOwners = false;
        using var call = peer.ListFiles(RequestOf(isLast), cancellationToken: cancellationToken);
        await foreach (var part in call.ResponseStream.ReadAllAsync(cancellationToken))
        {
            watch.Note();
            entries.Add(part.Data.Span);
            hasOwners = part.HasOwners;
        }
        return hasOwners;
    }

    private async Task MarkAsync(CancellationToken cancellationToken)
    {
        await using var process = await access.StartAsync(
            CopyCommands.Mark(duty, Random.Shared.Next(1_000, 10_000_000)),
            cancellationToken
        );
        var changed = new ArrayBufferWriter<byte>();
        var isListed = false;
        var paths = new EntrySplitter(path =>
        {
            isListed = path.IsEmpty;
            if (isListed || ledger.IsUnchanged(path))
                return;
            changed.Write(path);
            changed.Write("\0"u8);
        });
        var buffer = new byte[64 << 10];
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

    private async Task<VolumeRunEnd> SyncAsync(CopyKind kind, bool hasOwners, CancellationToken cancellationToken)
    {
        await using var client = await access.StartAsync(CopyCommands.Client(duty, kind, hasOwners), cancellationToken);
        VolumeRunEnd? server = null;
        if (await ReadLineAsync(client, cancellationToken) is { } line)
        {
            var request = RequestOf(kind != CopyKind.Early);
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
