using Crux.Cli.Api;
using Crux.Cli.Json;
using Crux.Monitoring;
using Crux.Protos;
using static Crux.Cli.Dashboard.DashboardAnswers;

namespace Crux.Cli.Dashboard;

/// <summary>The API's routes for the questions of <see cref="DashboardApi"/>. They share one connection, so they are cheap to poll.</summary>
internal static class DashboardViews
{
    private static readonly ApiParameter Service = new("service", ParameterKind.Text, "Only this service");
    private static readonly ApiParameter Node = new("node", ParameterKind.Text, "Only this node");
    private static readonly ApiParameter Limit = new("limit", ParameterKind.Whole, "The most rows");

    public static IReadOnlyList<ApiRoute> Routes { get; } =
    [
        Of<AccessView>("access", "Who this server acts as, and whether it may change anything."),
        Of<HistoryView>(
            "history",
            "CPU, memory, requests, errors, rollouts and crashes of a service's last hour.",
            Service with
            {
                IsRequired = true,
            }
        ),
        Of<Overview>("overview", "The services, with counts and the first instances.", Service, Node),
        Of<GetStatusReply>("status", "The state of the node that is asked."),
        Of<HordeChoices>("hordes", "The hordes that a request can name."),
        Of<ExamineReply>("doctor", "What is wrong with the flock."),
        Of<Store.Wire.StoreStatus>("keepers", "The keepers of group info."),
        Of<List<MemberRow>>("members", "The nodes, in brief."),
        Of<List<LostNode>>("lost", "The nodes that fell silent in the last hour."),
        Of<List<HealthLineJson>>("health", "Availability in the last hour.", Service),
        Of<Placement.VolumesJson>("volumes", "The volumes.", Service),
        Of<IngressPage>("ingress", "The routes and the ingress nodes."),
        Of<SurveyReply>("usage", "CPU and memory now.", Service, Node, Limit),
        Of<SurveyReply>("events", "The newest events.", Service, Node, Limit),
        Of<SurveyReply>("calls", "Who calls whom.", Service, Node, Limit),
        Of<List<ListRow>>(
            "lists",
            "The applied lists.",
            new ApiParameter("list", ParameterKind.Text, "Only this list, with its text")
        ),
        Of<List<MusterRow>>("muster", "The published programs."),
        Of<Pastiche.FileListing>("files", "The files in the nodes' caches."),
    ];

    private static ApiRoute Of<T>(string name, string summary, params ApiParameter[] parameters) =>
        new("GET", $"/views/{name}", name, typeof(T), RouteKind.View) { Summary = summary, Parameters = parameters };
}
