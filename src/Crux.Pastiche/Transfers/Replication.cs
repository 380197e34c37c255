using Crux.Contracts.Files;
using Crux.Pastiche.Holders;
using Google.Protobuf;
using Grpc.Core;

namespace Crux.Pastiche.Transfers;

/// <summary>One attempt to bring a file to three nodes, or to every reachable node of a smaller flock.</summary>
/// <param name="holders">The nodes that are known to have it; at least one.</param>
internal sealed class Replication(
    Checksum sum,
    long sizeBytes,
    IEnumerable<Holder> holders,
    Fetcher fetcher,
    FileNetwork network
)
{
    /// <summary>Failed nodes after which the attempt ends, however large the flock is.</summary>
    private const int MaxFailures = 16;

    /// <summary>A copy may take <see cref="PasticheLimits.StallLimit"/> twice, plus its size at this rate.</summary>
    private const long SlowestBytesPerSecond = 32 << 10;

    /// <summary>How often the nodes that did not answer are tried again. A node that has just died leaves the view meanwhile.</summary>
    private const int MaxRetries = 15;

    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(1);

    private readonly Dictionary<NodeId, (string Name, Exception Problem)> _failures = [];
    private volatile Holder[] _holders = [.. holders];

    /// <summary>What the new copies are marked with.</summary>
    public FileMarks Marks { get; init; }

    /// <summary>Whether the copies replace lost ones.</summary>
    public bool IsRepair { get; init; }

    /// <summary>The nodes that have the file so far. Any thread may read it.</summary>
    public IReadOnlyList<Holder> Holders => _holders;

    /// <summary>Why nodes did not take their copy, in sentences; empty if none failed. Read it after the run.</summary>
    public string Failures =>
        string.Join(
            ' ',
            _failures
                .Take(PasticheLimits.Copies)
                .Select(pair => $"{pair.Value.Name}: {PasticheFault.Explain(pair.Value.Problem)}")
        );

    /// <summary>How long one copy of this size may take.</summary>
    public static TimeSpan LimitFor(long sizeBytes) =>
        (2 * PasticheLimits.StallLimit)
        + TimeSpan.FromSeconds(Math.Clamp(sizeBytes, 0, PasticheLimits.MaxFileBytes) / SlowestBytesPerSecond);

    /// <summary>Makes the missing copies, and tries other nodes where one fails. Only a repair insists on the last copy.</summary>
    /// <param name="preferred">Nodes that probably have the file already. They are asked first, and verify their copy.</param>
    /// <exception cref="IOException">Too few nodes could store it; the message says why.</exception>
    public async Task RunAsync(IReadOnlyList<Holder> preferred, CancellationToken cancellationToken)
    {
        var likely = preferred.Select(holder => holder.NodeId).ToHashSet(StringComparer.Ordinal);
        var retries = 0;
        while (true)
        {
            var others = FileNetwork.LiveMembers(network.View.Current).Where(member => !Holds(member)).ToList();
            var missing = Math.Min(PasticheLimits.Copies - _holders.Length, others.Count);
            if (missing <= 0)
                return;
            var untried = others.Where(member => !_failures.ContainsKey(member.Id)).ToList();
            var racks = _holders.Select(holder => holder.Rack).ToList();
            var targets = CopyPlan.Choose(
                sum,
                racks,
                untried.Where(member => likely.Contains(member.Id.ToString())),
                missing
            )
                is { Count: > 0 } known
                ? known
                : CopyPlan.Choose(sum, racks, untried, missing);
            if (targets.Count > 0 && _failures.Count < MaxFailures)
                await CopyAsync(targets, cancellationToken);
            else if (retries++ < MaxRetries && ForgetBriefFailures())
                await Task.Delay(RetryPause, network.Time, cancellationToken);
            else if (!IsRepair && _holders.Length >= CopyPromise.MinCopies)
                return;
            else
                throw TooFew(missing);
        }
    }

    private bool Holds(Member member) => Array.Exists(_holders, holder => holder.NodeId == member.Id.ToString());

    private bool ForgetBriefFailures()
    {
        var brief = _failures
            .Where(pair =>
                !PasticheFault.IsAnswer(pair.Value.Problem)
                && pair.Value.Problem is not RpcException { StatusCode: StatusCode.DeadlineExceeded }
            )
            .ToList();
        brief.ForEach(pair => _failures.Remove(pair.Key));
        return brief.Count > 0;
    }

    private IOException TooFew(int missing) =>
        new($"Only {_holders.Length} of {_holders.Length + missing} nodes could store the file. {Failures}");

    private async Task CopyAsync(List<Member> targets, CancellationToken cancellationToken)
    {
        var content = fetcher.TryReadSmall(sum);
        await foreach (
            var done in Task.WhenEach(
                targets.Select(async target => (target, await KeepAsync(target, content, cancellationToken)))
            )
        )
        {
            var (target, problem) = await done;
            if (problem is null)
                _holders = [.. _holders, FileNetwork.HolderOf(target)];
            else
                _failures[target.Id] = (target.Name, problem);
        }
        cancellationToken.ThrowIfCancellationRequested();
    }

    private async Task<Exception?> KeepAsync(Member target, ByteString? content, CancellationToken cancellationToken)
    {
        try
        {
            var request = new KeepRequest
            {
                Checksum = sum.ToString(),
                Sources = { _holders },
                Marks = (uint)Marks,
                IsRepair = IsRepair,
            };
            if (content is not null)
                request.Content = content;
            if (target.Id == network.SelfId)
            {
                await fetcher.KeepAsync(request, cancellationToken);
                return null;
            }
            await network
                .Connect(target)
                .KeepAsync(
                    request,
                    deadline: network.DeadlineIn(LimitFor(sizeBytes)),
                    cancellationToken: cancellationToken
                );
            return null;
        }
        catch (IOException problem)
        {
            return PasticheFault.Refused(problem.Message);
        }
        catch (Exception problem) when (PasticheFault.IsCallFailure(problem))
        {
            return problem;
        }
    }
}
