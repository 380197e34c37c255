using Crux.Protos;
using Crux.Services;
using Crux.Services.Hordes;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;

namespace Crux.Monitoring.Logging;

/// <summary>Gives local processes their log levels.</summary>
internal sealed class LogLevelsService(ServiceLevels levels, ILocalNames names) : LogLevels.LogLevelsBase
{
    /// <summary>A request is kept while its stream is open, so a larger one is refused.</summary>
    private const int MaxRequestBytes = 16 * 1024;

    public override async Task Watch(
        WatchLogLevelsRequest request,
        IServerStreamWriter<ListLogLevelsReply> responseStream,
        ServerCallContext context
    )
    {
        if (request.CalculateSize() > MaxRequestBytes || !request.Names.All(name => NameRules.Holds(name)))
            throw new RpcException(
                new(
                    StatusCode.InvalidArgument,
                    $"Give at most {MaxRequestBytes} bytes of names, each of {NameRules.InWords}."
                )
            );
        var fullNames = request.Names.Select(name => CallerHorde.Qualify(context, name)).ToList();
        if (
            fullNames.Select(name => names.FindProblem(context, name)).FirstOrDefault(problem => problem is not null) is
            { } foreign
        )
            throw new RpcException(new(StatusCode.PermissionDenied, foreign));
        try
        {
            await foreach (var list in levels.FollowAsync(fullNames, context.CancellationToken))
            {
                var overrides = list.Select(it => new LogLevelOverride
                {
                    Category = it.Category,
                    Level = it.Level.ToString(),
                    ExpiresIn = Duration.FromTimeSpan(it.ExpiresIn),
                });
                await responseStream.WriteAsync(new() { Overrides = { overrides } }, context.CancellationToken);
            }
        }
        catch (OperationCanceledException) when (context.CancellationToken.IsCancellationRequested)
        {
            // The process has ended, or the node stops.
        }
    }
}
