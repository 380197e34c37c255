using Crux.Contracts.Instances;
using Crux.Intent;
using Crux.Intent.Lists;
using Crux.Khan;
using Crux.Khan.Model;
using Crux.Khan.Planning;
using Crux.Node;
using Crux.Scheduling;
using Crux.Scheduling.Dean;

namespace Crux.Placement.Dean;

/// <summary>The node's own list, from <c>fulcrum run --list</c>. It needs no flock and no signature, so it can only run installed programs.</summary>
public sealed class LocalList
{
    private const int DigestDigits = 12;

    private readonly Dictionary<string, ListedService> _services;

    private LocalList(IEnumerable<ListedService> services) =>
        _services = services.ToDictionary(service => service.Name);

    /// <summary>Reads the list; a null path gives an empty one.</summary>
    /// <exception cref="NodeStartException">It can't be used; the message says what to do.</exception>
    public static LocalList Read(string? path)
    {
        if (string.IsNullOrEmpty(path))
            return new LocalList([]);
        if (!KhanFile.TryRead(path, out var text, out var unreadable))
            throw new NodeStartException(unreadable);
        var list = KhanList.Read(text);
        List<KhanError> errors = [.. list.Errors];
        var services = new List<ListedService>();
        foreach (var statement in list.Services)
        {
            if (statement.Program is { IsExclusive: true } or { Beside: not null })
                errors.Add(
                    new(
                        statement.Line,
                        statement.Column,
                        statement.Name.Length,
                        "A node's own list can't have an exclusive service or a sidecar.",
                        "Put it in a list for 'crux apply'."
                    )
                );
            else if (
                statement.Program
                is { IsJob: true }
                    or { Volumes.Count: > 0 }
                    or { NamedVolumes.Count: > 0 }
                    or { Files.Count: > 0 }
                    or { Folders.Count: > 0 }
            )
                errors.Add(
                    new(
                        statement.Line,
                        statement.Column,
                        statement.Name.Length,
                        "A node's own list can't have a job, a volume or a template, or copy a folder.",
                        "Put it in a list for 'crux apply'."
                    )
                );
            else if (
                statement.Program.RestartUnhealthyAfter > TimeSpan.Zero
                || statement.Program.DiskBytes > 0
                || statement.Program is { ReservedCpuMillis: not null } or { ReservedMemoryBytes: not null }
                || statement.FollowsLoad
                || statement.After.Any(it => it.Limit is not null)
            )
                errors.Add(
                    new(
                        statement.Line,
                        statement.Column,
                        statement.Name.Length,
                        "A node's own list can't have 'scale', 'sleep', 'restart unhealthy', 'disk', 'reserve' or 'at most', which need the scheduler.",
                        "Put it in a list for 'crux apply'."
                    )
                );
            else if (
                !ListedService.TryCreate(
                    InstanceStates.LocalList,
                    document: null,
                    statement,
                    artifact: null,
                    new ListBody(),
                    list.Networks,
                    out var service,
                    out _
                )
            )
                errors.Add(
                    new(
                        statement.Line,
                        statement.Column,
                        statement.Name.Length,
                        "A node's own list can only run installed programs.",
                        "Give it an 'exec' with an absolute path."
                    )
                );
            else if (service.ReadsManifest)
                errors.Add(
                    new(
                        statement.Line,
                        statement.Column,
                        statement.Name.Length,
                        "A node's own list can't read a manifest or a secret.",
                        "Put it in a list for 'crux apply'."
                    )
                );
            else
                services.Add(service);
        }
        return errors.Count == 0
            ? new LocalList(services)
            : throw new NodeStartException(string.Join('\n', errors.Select(error => error.Render(path, text))));
    }

    /// <summary>The instances that the list asks of this node, and a warning for each service that doesn't fit.</summary>
    internal (List<WantedInstance> Instances, List<string> Warnings) Plan(PlanNode node)
    {
        var plans = Planner.Plan(new PlanInput([.. _services.Values.Select(service => service.Statement)], [node], []));
        var wanted = plans.ToDictionary(plan => plan.Service.Name, plan => plan.Wanted);
        return (
            [
                .. plans
                    .SelectMany(plan => plan.Slots)
                    .Take(DeanShare.MaxInstances)
                    .Select(slot => new WantedInstance(SpecOf(slot), Assignment: null)
                    {
                        After = AfterOf(_services[slot.Service].Statement),
                    }),
            ],
            [
                .. plans
                    .Where(plan => plan.Unplaced > 0)
                    .Select(plan =>
                        $"{plan.Unplaced} of '{plan.Service.Name}' in this node's own list don't run: {plan.Rules.LastOrDefault(rule => rule.Removed > 0).Rule}. Change the list, and restart fulcrum."
                    ),
            ]
        );

        List<(string, int)> AfterOf(Service service) =>
            [.. service.After.Select(it => (it.Service, it.Needed(wanted.GetValueOrDefault(it.Service))))];
    }

    private InstanceSpec SpecOf(Slot slot) =>
        _services[slot.Service]
            .SpecFor(
                $"{LocalIds.Prefix}{slot.Service}.{slot.Index}.{_services[slot.Service].Digest[..DigestDigits]}",
                slot.Index
            );
}
