using Crux.Cli.Api;
using Crux.Cli.Files;
using Crux.Cli.Json;
using Crux.Cli.Monitoring;
using Crux.Cli.Placement;
using Crux.Hordes;
using Crux.Monitoring;
using Crux.Pastiche;
using Crux.Placement;
using Crux.Protos;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using static Crux.Cli.Dashboard.DashboardAnswers;

namespace Crux.Cli.Dashboard;

/// <summary>Every question that the page asks the flock. None changes anything. The node checks the operator's role, as for any command.</summary>
/// <remarks>Thread-safe. These are the views of the API.</remarks>
internal sealed class DashboardApi(CommandRun run, NodeConnection node, ApiTarget target)
{
    private const int TimelinePieces = 48,
        MaxRows = 500;

    private readonly PlacementClient _placement = new(run, node);
    private readonly MonitorClient _monitor = new(run, node);

    public async Task AnswerViewAsync(HttpContext context, string view)
    {
        try
        {
            // A dashboard that was started in a horde stays there.
            if (node.Horde.Length == 0 && view != "hordes" && HordeNames.Holds(Query(context, "horde")))
                node.Horde = Query(context, "horde");
            await SendAsync(context, await AskAsync(context, view));
        }
        catch (Exception problem)
            when (problem is RpcException or Failure && !context.RequestAborted.IsCancellationRequested)
        {
            var (code, message) = problem is RpcException rpc
                ? run.Explain(rpc)
                : (((Failure)problem).ExitCode, problem.Message);
            var wasDenied = problem is RpcException { StatusCode: StatusCode.PermissionDenied };
            await ApiServer.FailAsync(context, ApiFault.StatusOf(code, isRead: true, wasDenied), message, code);
        }
    }

    public static Task SendAsync(HttpContext context, object answer)
    {
        if (!context.Response.HasStarted)
            context.Response.ContentType = "application/json";
        return context.Response.WriteAsync(DashboardJson.Text(answer) + "\n", context.RequestAborted);
    }

    private static string Query(HttpContext context, string name) => context.Request.Query[name].ToString();

    private async Task<object> AskAsync(HttpContext context, string view)
    {
        var (service, cancel) = (Query(context, "service"), context.RequestAborted);
        var within = new CallOptions(deadline: DateTime.UtcNow + run.Timeout, cancellationToken: cancel);
        return view switch
        {
            "status" => await node.Operator.GetStatusAsync(new(), within),
            "hordes" => new HordeChoices(
                node.Horde,
                [
                    .. (
                        await new HordeDesk.HordeDeskClient(node.Invoker).ReadAsync(new() { Full = true }, within)
                    ).Hordes.Select(it => it.Name),
                ]
            ),
            "doctor" => await node.Operator.ExamineAsync(new(), within),
            "keepers" => await new Store.Wire.Info.InfoClient(node.Invoker).GetStatusAsync(new(), within),
            "members" => (await node.Operator.ListMembersAsync(new(), within))
                .Members.Select(it => new MemberRow(it.Name, it.Rack, it.Address, it.Version, it.Unreachable))
                .ToList(),
            "lost" => (await _monitor.Calls.ListLostAsync(new(), within)).Nodes.ToList(),
            "overview" => await _monitor.Calls.GetOverviewAsync(
                new() { Service = service, Node = Query(context, "node") },
                within
            ),
            "health" => await ReadHealthAsync(service, within),
            "access" => await AccessView.ReadAsync(node, target, within),
            "history" => await HistoryView.ReadAsync(_monitor, service, cancel),
            "volumes" => await ReadVolumesAsync(service, cancel),
            "ingress" => await ReadIngressAsync(within),
            "usage" => await SurveyAsync(context, Topic.Usage),
            "events" => await SurveyAsync(context, Topic.Events),
            "calls" => await SurveyAsync(context, Topic.Calls),
            "lists" => (await _placement.GetListsAsync(Query(context, "list"), cancel))
                .Select(it => new ListRow(it.Name, it.Revision, it.Signer, [.. it.Instances], it.Problem, it.Source))
                .ToList(),
            "muster" => (await MusterLookup.ListAsync(node, new(), cancel))
                .Select(it => new MusterRow(it.Record, it.Entry.Publisher, it.Entry.Problem))
                .ToList(),
            "files" => await new FileDesk.FileDeskClient(node.Invoker).ListAsync(new(), within),
            _ => throw new Failure(ExitCode.Usage, "There is no such request."),
        };
    }

    private async Task<SurveyReply> SurveyAsync(HttpContext context, Topic topic)
    {
        var client = Query(context, "node") is { Length: > 0 } name
            ? await _monitor.OnMemberAsync(name, context.RequestAborted)
            : _monitor;
        return await client.AskAsync(
            new()
            {
                Topic = topic,
                Service = Query(context, "service"),
                Limit = int.TryParse(Query(context, "limit"), out var limit) ? limit : MaxRows,
            },
            context.RequestAborted
        );
    }

    private async Task<List<HealthLineJson>> ReadHealthAsync(string service, CallOptions within)
    {
        var request = new ShowHealthRequest
        {
            Level = HealthLevel.Service,
            Selector = new() { Api = service },
            SinceMs = TimeSpan.MillisecondsPerHour,
            Pieces = TimelinePieces,
        };
        using var call = node.Health.Show(request, within);
        return await call
            .ResponseStream.ReadAllAsync()
            .SelectMany(part => part.Lines)
            .Select(HealthLineJson.Of)
            .ToListAsync();
    }

    private async Task<VolumesJson> ReadVolumesAsync(string service, CancellationToken cancellationToken)
    {
        var state = await _placement.GetStateAsync(
            new() { IncludeVolumes = true, OnlySummary = true },
            cancellationToken
        );
        var own = state.Volumes.Where(it =>
            service.Length == 0 || it.Id.StartsWith($"{service}.", StringComparison.Ordinal)
        );
        return state.Unavailable.Length == 0
            ? new([.. own.Select(VolumesJson.Volume.Of)])
            : throw new Failure(ExitCode.Refused, state.Unavailable);
    }

    private async Task<IngressPage> ReadIngressAsync(CallOptions within)
    {
        var overview = await IngressRoutes.CallsOf(_placement).GetStateAsync(new(), within);
        var troubles = overview
            .Troubles.Select(it => $"{it.Text} {it.Advice}")
            .Append(overview.Unavailable)
            .Where(text => text.Length > 0);
        return new(Ingress.RoutesJson.Of(overview), [.. troubles]);
    }
}
