using Crux.Hordes;
using Crux.Monitoring;
using Crux.Operations.Files;
using Crux.Operations.Ingress;
using Crux.Operations.Monitoring;
using Crux.Operations.Services;
using Crux.Pastiche;
using Crux.Placement;
using Crux.Protos;
using Grpc.Core;
using static Crux.Operations.Views.DashboardAnswers;

namespace Crux.Operations.Views;

/// <summary>The questions that the dashboard asks. None changes anything. The node checks the operator's role, as for any operation.</summary>
public static class FlockViews
{
    private const int TimelinePieces = 48,
        MaxRows = 500;

    /// <summary>Each call has a deadline of its own, because the session lasts as long as the dashboard.</summary>
    public static CallOptions Within(Session session, CancellationToken cancellationToken) =>
        new(deadline: DateTime.UtcNow + session.Timeout, cancellationToken: cancellationToken);

    public static async Task<GetStatusReply> ReadStatusAsync(
        Session session,
        ViewFilter filter,
        CancellationToken cancellationToken
    ) => await session.Node.Operator.GetStatusAsync(new(), Within(session, cancellationToken));

    public static async Task<ExamineReply> ExamineAsync(
        Session session,
        ViewFilter filter,
        CancellationToken cancellationToken
    ) => await session.Node.Operator.ExamineAsync(new(), Within(session, cancellationToken));

    public static async Task<Store.Wire.StoreStatus> ReadKeepersAsync(
        Session session,
        ViewFilter filter,
        CancellationToken cancellationToken
    ) =>
        await new Store.Wire.Info.InfoClient(session.Node.Invoker).GetStatusAsync(
            new(),
            Within(session, cancellationToken)
        );

    public static async Task<HordeChoices> ListHordesAsync(
        Session session,
        ViewFilter filter,
        CancellationToken cancellationToken
    )
    {
        var listing = await new HordeDesk.HordeDeskClient(session.Node.Invoker).ReadAsync(
            new() { Full = true },
            Within(session, cancellationToken)
        );
        return new(session.Node.Horde, [.. listing.Hordes.Select(it => it.Name)]);
    }

    public static async Task<List<MemberRow>> ListMembersAsync(
        Session session,
        ViewFilter filter,
        CancellationToken cancellationToken
    )
    {
        var reply = await session.Node.Operator.ListMembersAsync(new(), Within(session, cancellationToken));
        return [.. reply.Members.Select(it => new MemberRow(it.Name, it.Rack, it.Address, it.Version, it.Unreachable))];
    }

    public static async Task<List<LostNode>> ListLostAsync(
        Session session,
        ViewFilter filter,
        CancellationToken cancellationToken
    ) =>
        [
            .. (
                await new MonitorClient(session, session.Node).Calls.ListLostAsync(
                    new(),
                    Within(session, cancellationToken)
                )
            ).Nodes,
        ];

    public static async Task<Overview> ReadOverviewAsync(
        Session session,
        ViewFilter filter,
        CancellationToken cancellationToken
    ) =>
        await new MonitorClient(session, session.Node).Calls.GetOverviewAsync(
            new() { Service = filter.Service, Node = filter.Node },
            Within(session, cancellationToken)
        );

    public static Task<SurveyReply> ReadUsageAsync(
        Session session,
        ViewFilter filter,
        CancellationToken cancellationToken
    ) => SurveyAsync(session, filter, Topic.Usage, cancellationToken);

    public static Task<SurveyReply> ListEventsAsync(
        Session session,
        ViewFilter filter,
        CancellationToken cancellationToken
    ) => SurveyAsync(session, filter, Topic.Events, cancellationToken);

    public static Task<SurveyReply> ListCallsAsync(
        Session session,
        ViewFilter filter,
        CancellationToken cancellationToken
    ) => SurveyAsync(session, filter, Topic.Calls, cancellationToken);

    public static async Task<List<ListRow>> ListListsAsync(
        Session session,
        ViewFilter filter,
        CancellationToken cancellationToken
    )
    {
        var lists = await new PlacementClient(session).GetListsAsync(filter.List, cancellationToken);
        return lists.ConvertAll(it => new ListRow(
            it.Name,
            it.Revision,
            it.Signer,
            [.. it.Instances],
            it.Problem,
            it.Source
        ));
    }

    public static async Task<List<MusterRow>> ListMusterAsync(
        Session session,
        ViewFilter filter,
        CancellationToken cancellationToken
    )
    {
        var records = await MusterLookup.ListAsync(session.Node, new(), cancellationToken);
        return [.. records.Select(it => new MusterRow(it.Record, it.Entry.Publisher, it.Entry.Problem))];
    }

    public static async Task<FileListing> ListFilesAsync(
        Session session,
        ViewFilter filter,
        CancellationToken cancellationToken
    ) => await new FileDesk.FileDeskClient(session.Node.Invoker).ListAsync(new(), Within(session, cancellationToken));

    public static async Task<List<HealthLineJson>> ReadHealthAsync(
        Session session,
        ViewFilter filter,
        CancellationToken cancellationToken
    )
    {
        var request = new ShowHealthRequest
        {
            Level = HealthLevel.Service,
            Selector = new() { Api = filter.Service },
            SinceMs = TimeSpan.MillisecondsPerHour,
            Pieces = TimelinePieces,
        };
        using var call = session.Node.Health.Show(request, Within(session, cancellationToken));
        return await call
            .ResponseStream.ReadAllAsync(cancellationToken)
            .SelectMany(part => part.Lines)
            .Select(HealthLineJson.Of)
            .ToListAsync(cancellationToken);
    }

    public static async Task<VolumesJson> ListVolumesAsync(
        Session session,
        ViewFilter filter,
        CancellationToken cancellationToken
    )
    {
        var state = await new PlacementClient(session).GetStateAsync(
            new() { IncludeVolumes = true, OnlySummary = true },
            cancellationToken
        );
        if (state.Unavailable.Length > 0)
            throw new Failure(ExitCode.Refused, state.Unavailable);
        var own = state.Volumes.Where(it =>
            filter.Service.Length == 0
            || it.Users.Contains(filter.Service)
            || (it.Users.Count == 0 && it.Id.StartsWith($"{filter.Service}.", StringComparison.Ordinal))
        );
        return new([.. own.Select(VolumesJson.Volume.Of)]);
    }

    public static async Task<Lists.LossesJson> SurveyLossesAsync(
        Session session,
        ViewFilter _,
        CancellationToken cancellationToken
    ) => (await Lists.ListPlans.SurveyLossesAsync(session, default, cancellationToken)).Value;

    public static async Task<IngressPage> ReadIngressAsync(
        Session session,
        ViewFilter filter,
        CancellationToken cancellationToken
    )
    {
        var overview = await new Crux.Ingress.IngressDesk.IngressDeskClient(session.Node.Invoker).GetStateAsync(
            new(),
            Within(session, cancellationToken)
        );
        var troubles = overview
            .Troubles.Select(it => $"{it.Text} {it.Advice}")
            .Append(overview.Unavailable)
            .Where(text => text.Length > 0);
        return new(RoutesJson.Of(overview), [.. troubles]);
    }

    private static async Task<SurveyReply> SurveyAsync(
        Session session,
        ViewFilter filter,
        Topic topic,
        CancellationToken cancellationToken
    )
    {
        var client = new MonitorClient(session, session.Node);
        if (filter.Node.Length > 0)
            client = await client.OnMemberAsync(filter.Node, cancellationToken);
        return await client.AskAsync(
            new()
            {
                Topic = topic,
                Service = filter.Service,
                Limit = filter.Limit ?? MaxRows,
                Text = filter.Text,
                OnlyTrouble = filter.OnlyProblems,
                UntilUnixMs = filter.UntilUnixMs,
            },
            cancellationToken
        );
    }
}
