using System.CommandLine;
using Crux.Cli.Running;
using Crux.Operations;
using Crux.Operations.Views;

namespace Crux.Cli.Api;

/// <summary>Binds the questions of the dashboard to their operations.</summary>
internal static class ViewRoutes
{
    private static Option<string?> Service => new("--service") { Description = "Only this service" };

    private static Option<string?> Node => new("--node") { Description = "Only this node" };

    private static Option<int?> Limit => new("--limit") { Description = "The most rows" };

    public static IReadOnlyList<TaughtCommand> Create() =>
        [
            Of("access", "Who this server acts as, and whether it may change anything.", AccessView.ReadAsync),
            Of(
                "history",
                "CPU, memory, requests, errors, rollouts and crashes of a service's last hour.",
                HistoryView.ReadAsync,
                new Option<string?>("--service")
                {
                    Description = "Name it in the query: ?service=web1",
                    Required = true,
                }
            ),
            Of(
                "overview",
                "The services, with counts and the first instances.",
                FlockViews.ReadOverviewAsync,
                Service,
                Node
            ),
            Of(
                "drain",
                "How far the drain of a node is.",
                DrainView.ReadAsync,
                new Option<string?>("--node") { Description = "Name it in the query: ?node=n2", Required = true }
            ),
            Of("status", "The state of the node that is asked.", FlockViews.ReadStatusAsync),
            Of("hordes", "The hordes that a request can name.", FlockViews.ListHordesAsync),
            Of("doctor", "What is wrong with the flock.", FlockViews.ExamineAsync),
            Of("keepers", "The store nodes.", FlockViews.ReadKeepersAsync),
            Of("members", "The nodes, in brief.", FlockViews.ListMembersAsync),
            Of("lost", "The nodes that fell silent in the last hour.", FlockViews.ListLostAsync),
            Of("health", "Availability in the last hour.", FlockViews.ReadHealthAsync, Service),
            Of("volumes", "The volumes.", FlockViews.ListVolumesAsync, Service),
            Of("losses", "Which single node's loss takes what down.", FlockViews.SurveyLossesAsync),
            Of("ingress", "The routes and the ingress nodes.", FlockViews.ReadIngressAsync),
            Of("usage", "CPU and memory now.", FlockViews.ReadUsageAsync, Service, Node, Limit),
            Of(
                "events",
                "The newest events.",
                FlockViews.ListEventsAsync,
                Service,
                Node,
                Limit,
                new Option<string?>("--text") { Description = "Only those that have this text" },
                new Option<bool>("--problems") { Description = "Only problems" },
                new Option<long?>("--until") { Description = "Only up to this time, in milliseconds since 1970" }
            ),
            Of("calls", "Who calls whom.", FlockViews.ListCallsAsync, Service, Node, Limit),
            Of(
                "lists",
                "The applied lists.",
                FlockViews.ListListsAsync,
                new Option<string?>("--list") { Description = "Only this list, with its text" }
            ),
            Of("muster", "The published programs.", FlockViews.ListMusterAsync),
            Of("files", "The files in the nodes' caches.", FlockViews.ListFilesAsync),
        ];

    private static TaughtCommand Of<T>(
        string name,
        string summary,
        Func<Session, ViewFilter, CancellationToken, Task<T>> read,
        params Option[] options
    )
    {
        // The choice of hordes is the same in each.
        var view = new TaughtCommand(
            name,
            summary,
            name == "hordes" ? Traits.OnlyReads : Traits.OnlyReads | Traits.InHorde
        );
        foreach (var option in options)
            view.Add(option);
        view.Reads(FilterOf)
            .Answers<T>(
                async (session, filter, cancellationToken) => new(await read(session, filter, cancellationToken)),
                (_, _, _) => { }
            );
        return view;

        ViewFilter FilterOf(Values values)
        {
            return new(
                Find<string>("--service") ?? "",
                Find<string>("--node") ?? "",
                Find<string>("--list") ?? "",
                Find<int?>("--limit")
            )
            {
                Text = Find<string>("--text") ?? "",
                OnlyProblems = Find<bool>("--problems"),
                UntilUnixMs = Find<long?>("--until") ?? 0,
            };

            TValue? Find<TValue>(string option) =>
                Array.Find(options, it => it.Name == option) is Option<TValue> found ? values.Get(found) : default;
        }
    }
}
