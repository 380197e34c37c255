using System.Runtime.CompilerServices;
using Crux.Plumbing;
using Crux.Scheduling;
using Crux.Scheduling.Proctor;
using Google.Protobuf;
using Grpc.Core;

namespace Crux.Placement;

/// <summary>Sends a <see cref="PlacementState"/> as messages of bounded size, which merge back into it.</summary>
internal static class StateParts
{
    /// <summary>A part ends with the item that reaches this size. An item is never split.</summary>
    public const int PartBytes = 64 << 10;

    /// <summary>The head, then the services, the instances and the volumes. A part is built when it is read.</summary>
    public static IEnumerable<PlacementState> Split(StateAnswer answer) =>
        Chunk(answer.Services)
            .Select(services => new PlacementState { Services = { services } })
            .Concat(Chunk(answer.Instances).Select(instances => new PlacementState { Instances = { instances } }))
            .Concat(Chunk(answer.Volumes).Select(volumes => new PlacementState { Volumes = { volumes } }))
            .Prepend(answer.Head);

    /// <summary>Passes proctor's parts on, one at a time.</summary>
    /// <param name="substitute">The answer if not even the first part arrives.</param>
    /// <exception cref="RpcException">Aborted, if a later part does not arrive.</exception>
    public static async IAsyncEnumerable<PlacementState> RelayAsync(
        IAsyncEnumerable<PlacementState> parts,
        Func<Exception, StateAnswer> substitute,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        await using var reader = parts.GetAsyncEnumerator(cancellationToken);
        StateAnswer instead;
        for (var isFirst = true; ; isFirst = false)
        {
            try
            {
                if (!await reader.MoveNextAsync())
                    yield break;
            }
            catch (Exception problem)
                when (CallFault.IsOfNetwork(problem) && !cancellationToken.IsCancellationRequested)
            {
                // Not FailedPrecondition: a command that waits takes that for a refusal, and would not look again.
                instead = isFirst
                    ? substitute(problem)
                    : throw new RpcException(
                        new Status(
                            StatusCode.Aborted,
                            "The scheduler stopped in the middle of its answer. Try again, or see 'crux leader'."
                        )
                    );
                break;
            }
            yield return reader.Current;
        }
        foreach (var part in Split(instead))
            yield return part;
    }

    private static IEnumerable<List<T>> Chunk<T>(IEnumerable<T> items)
        where T : IMessage
    {
        List<T> chunk = [];
        var bytes = 0;
        foreach (var item in items)
        {
            chunk.Add(item);
            bytes += item.CalculateSize();
            if (bytes < PartBytes)
                continue;
            yield return chunk;
            chunk = [];
            bytes = 0;
        }
        if (chunk.Count > 0)
            yield return chunk;
    }
}
