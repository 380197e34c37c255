using Crux.Intent;
using Crux.Intent.Lists;
using Crux.Khan;
using Crux.Khan.Model;
using Crux.Operations.Services;
using Crux.Placement;
using Crux.Scheduling;

namespace Crux.Operations.Lists;

/// <summary>Signs the applied list again with another count for one service.</summary>
public static class Scaling
{
    private const string Replace = "replace";

    public static async Task<Outcome<ListPlan>> PlanAsync(
        Session session,
        ScaleRequest request,
        CancellationToken cancellationToken
    )
    {
        var client = new PlacementClient(session);
        var (list, body, preview) = await PrepareAsync(client, request, cancellationToken);
        return ListPlans.Judge(session, preview, request.Terms.Overrides, ListConditions.PlanIdOf(body, list), "scale");
    }

    public static async Task<Outcome<ChangeResult>> ScaleAsync(
        Session session,
        ScaleRequest request,
        CancellationToken cancellationToken
    )
    {
        var client = new PlacementClient(session);
        var (service, wanted, _, terms) = request;
        var (list, body, _) = await PrepareAsync(client, request, cancellationToken);
        using var key = OperatorOrders.Read(session.KeyPath);
        var reply = await ListChanges.SendAsync(
            client,
            key,
            new(body) { Scaled = service },
            list.Revision,
            terms.Overrides,
            cancellationToken
        );
        var watched = new StateRequest { Service = service };
        await Waiting.DemandTakenAsync(client, reply, watched, cancellationToken);
        if (reply.Changed)
        {
            reply.Warnings.Add(
                $"This does not change the file of '{list.Name}', and applying that sets the file's count. "
                    + $"Keep the two alike; 'crux lists {list.Name}' prints the applied text."
            );
        }
        var done = $"{service} is set to {PlacementText.Count(wanted, "instance")}.";
        return await Waiting.FinishAsync(
            client,
            reply,
            done,
            terms.Wait,
            watched,
            RolloutWait.OfScale,
            cancellationToken
        );
    }

    /// <exception cref="Failure">The statement takes no fixed count.</exception>
    public static string Rewrite(string text, string name, int count) =>
        TryRewrite(text, name, count)
        ?? throw new Failure(
            ExitCode.No,
            $"{name} can't be scaled: {FindObstacle(Find(text, name)) ?? "its list is not valid with this count. Edit it, and see 'crux plan'"}."
        );

    /// <summary>Null if the statement does not take this count.</summary>
    internal static string? TryRewrite(string text, string name, int count)
    {
        var service = Find(text, name);
        if (FindObstacle(service) is not null)
            return null;
        var edited = KhanEditor.SetCount(text, service!, count);
        var hasCount =
            Find(edited, name) is { Count: Count.Number number, Min: 0, Max: KhanList.MaxCount }
            && number.Value == count;
        return hasCount ? edited : null;
    }

    private static string? FindObstacle(Service? service) =>
        service switch
        {
            null => "the list can't be read",
            { On: not null } => "it runs on each node of a set. Change the set in its list",
            { Program.Beside: { } main } => $"it runs beside {main}. Scale that",
            _ when ReadsManifest(service.Count) =>
                $"its count comes from its manifest. Use 'crux manifest set {service.Name}'",
            _ => null,
        };

    private static async Task<(ListState List, ListBody Body, PreviewReply Preview)> PrepareAsync(
        PlacementClient client,
        ScaleRequest request,
        CancellationToken cancellationToken
    )
    {
        var ((service, wanted, _, terms), keyPath) = (request, client.Session.KeyPath);
        if (wanted is < 0 or > KhanList.MaxCount)
            throw new Failure(ExitCode.Usage, $"The count is from 0 to {KhanList.MaxCount}.");
        var list = await FindListAsync(client, service, cancellationToken);
        var body = await AppliedBody.ReadAsync(client, list, keyPath, cancellationToken);
        var before = Find(body.Source, service);
        body.Source = Rewrite(body.Source, service, wanted);
        WarnOfLoad(client.Session, before!, wanted);
        await KeepVersionsAsync(client, body, list, keyPath, cancellationToken);
        terms.Conditions.Demand(list.Name, body, list);
        var preview = await new ListDraft(body) { Scaled = service }.PreviewAsync(client, cancellationToken);
        // A rollout that is under way goes on with the new count, and one that was reverted stays so. A refused one would begin again.
        if (preview.Services.Any(it => it.Name == service && it.Totals.ContainsKey(Replace)))
            throw new Failure(
                ExitCode.No,
                $"Scaling would also replace the instances of {service}, which differ from the list '{list.Name}'; "
                    + $"nothing was changed. Apply a corrected list, or run 'crux rollback {list.Name}'. See 'crux update status {service}'."
            );
        return (list, body, preview);
    }

    private static void WarnOfLoad(Session session, Service service, int count)
    {
        if (service.Program.Load.Scales)
            session.Warn(
                $"A fixed count turns off the scaling of {service.Name} by load, until its file is applied again. "
                    + "To keep that, change 'min' and 'max' in the file."
            );
        if (service.Program.Load.SleepAfter > TimeSpan.Zero)
            session.Warn(
                count == 0
                    ? $"With a count of 0, no request wakes {service.Name}."
                    : $"{service.Name} still sleeps when it is idle, and has this count while it is awake."
            );
    }

    private static Service? Find(string text, string name) =>
        KhanList.Read(text).Services.FirstOrDefault(it => it.Name == name);

    private static bool ReadsManifest(Count count) =>
        count is Count.Manifest
        || (count is Count.Arithmetic sum && (ReadsManifest(sum.Left) || ReadsManifest(sum.Right)));

    private static async Task<ListState> FindListAsync(
        PlacementClient client,
        string service,
        CancellationToken cancellationToken
    )
    {
        var lists = await client.GetListsAsync("", cancellationToken);
        if (
            lists.Find(list => ServicesOf(list).Contains(service)) is { } found
            && await client.GetListsAsync(found.Name, cancellationToken) is [var whole]
        )
            return whole;
        var guess = Typos.Closest(service, lists.SelectMany(ServicesOf)) is { } closest
            ? $" Did you mean '{closest}'?"
            : "";
        throw new Failure(ExitCode.No, $"No list runs '{service}'.{guess} 'crux lists' shows what the lists run.");

        static IEnumerable<string> ServicesOf(ListState list) =>
            list.Instances.Select(instance => InstanceName.Parse(instance).Api);
    }

    // A new list ends the updates of the old one, so it has to name the versions that they brought.
    internal static async Task KeepVersionsAsync(
        PlacementClient client,
        ListBody body,
        ListState list,
        string? keyPath,
        CancellationToken cancellationToken
    )
    {
        var running = list.Instances.Select(InstanceName.Parse).ToDictionary(instance => instance.Api);
        foreach (var listed in body.Artifacts.Select(artifact => InstanceName.Parse(artifact.Instance)).ToList())
        {
            if (!running.TryGetValue(listed.Api, out var instance) || instance.Equals(listed))
                continue;
            var record = (await ListFile.FindAsync(client.Node, keyPath, instance.ToString(), cancellationToken)).Record
                ?? throw new Failure(
                    ExitCode.No,
                    $"{instance} runs, but is no longer published; nothing was changed. Publish it again."
                );
            AppliedBody.SetArtifact(body, ListFormat.ArtifactOf(record));
        }
    }
}
