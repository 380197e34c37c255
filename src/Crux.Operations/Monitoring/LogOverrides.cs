using Crux.Monitoring;

namespace Crux.Operations.Monitoring;

/// <summary>Sets and lists temporary log levels.</summary>
public static class LogOverrides
{
    /// <summary>Of the daemon that is asked.</summary>
    public static async Task<Outcome<LogLevelsJson>> AskNodeAsync(
        Session session,
        LogLevelQuery query,
        CancellationToken cancellationToken
    )
    {
        var node = session.Node;
        var reply = await (
            query.Setting is { } setting
                ? node.Operator.SetLogLevelAsync(setting, node.Within(cancellationToken))
                : node.Operator.ListLogLevelsAsync(new(), node.Within(cancellationToken))
        );
        foreach (var warning in reply.Warnings)
            session.Warn(warning);
        return new LogLevelsJson([
            .. reply.Overrides.Select(it => new LogLevelJson(
                it.Category,
                it.Level,
                it.ExpiresIn.ToTimeSpan().TotalSeconds
            )),
        ]);
    }

    /// <summary>Of a service, or of the daemons of a set of nodes.</summary>
    public static async Task<Outcome<GroupLevelsJson>> AskGroupAsync(
        Session session,
        LogLevelQuery query,
        CancellationToken cancellationToken
    )
    {
        var (request, service) = (query.Setting, query.Service ?? "");
        var client = await MonitorClient.OnAsync(session, session.Node, query.Nodes, cancellationToken);
        var setting = request is null
            ? null
            : new LevelSetting
            {
                Category = request.Category,
                Level = request.Level,
                LeftMs = (long)request.ExpiresIn.ToTimeSpan().TotalMilliseconds,
            };
        var reply = await client.AskAsync(
            new()
            {
                Topic = Topic.Levels,
                Service = service,
                SetLevel = setting,
            },
            cancellationToken
        );
        var answer = new GroupLevelsJson(
            [.. reply.Levels.Select(it => new GroupLevelJson(it.Category, it.Level, it.LeftMs / 1000.0, it.Nodes))],
            reply.Answered,
            reply.Processes,
            reply.Missing
        );
        client.Warn(reply);
        if (service.Length > 0 && reply.Processes == 0)
            session.Warn(
                $"No running instance of {service} follows log levels; only programs that use Crux.Client do. Check the name with 'crux services'."
            );
        return new(answer, request is not null && reply.Warnings.Count > 0 ? ExitCode.No : ExitCode.Ok);
    }
}
