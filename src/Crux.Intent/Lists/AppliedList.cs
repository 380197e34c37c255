using Crux.Contracts.Files;
using Crux.Contracts.Info;
using Crux.Khan;
using Crux.Khan.Model;

namespace Crux.Intent.Lists;

/// <summary>A list as group info holds it. Reading it does not check its signature.</summary>
/// <param name="Problem">Why this daemon can't read it, as a clause; null if it can. Then it has no services.</param>
public sealed record AppliedList(string Name, ListBody Body, IReadOnlyList<ListedService> Services, string? Problem)
{
    // Most lists have none, and are not parsed as a whole.
    private readonly Lazy<IngressSettings?> _ingress = new(() =>
        Problem is null && Body.Horde.Length == 0 && Body.Source.Contains("ingress", StringComparison.OrdinalIgnoreCase)
            ? KhanList.Read(Body.Source).Ingress
            : null
    );

    /// <summary>Its <c>ingress</c> statement; null if it has none.</summary>
    public IngressSettings? Ingress => _ingress.Value;

    /// <summary>Null for the unsigned list of a preview.</summary>
    public Document? Document { get; init; }

    public long Revision { get; init; }

    /// <summary>Its services that have a <c>mount</c> line.</summary>
    public IReadOnlyList<ListedService> WithMounts { get; } =
    [.. Services.Where(it => it.Statement.Program.Container.Mounts.Count > 0)];

    /// <summary>The ports of its <c>route tcp</c> lines.</summary>
    public IReadOnlyList<int> RoutedPorts { get; } =
    [.. Services.SelectMany(it => it.Statement.Program.Routes).Select(it => it.TcpPort).Where(port => port > 0)];

    /// <summary>Whether one of its routes keeps any client out.</summary>
    public bool HasGuards { get; } =
        Services.Any(it => it.Statement.Program.Routes.Any(route => route.Options.HasGuards));

    public bool HasNamedVolumes { get; } = Services.Any(it => it.Statement.Program.NamedVolumes.Count > 0);

    /// <summary>The names of its services that have a volume with two copies.</summary>
    public IReadOnlySet<string> WithReplicas { get; } = ReplicaUsers.Find(Services);

    /// <summary>Null if the services have no documents of their own.</summary>
    public ServiceTable? Table { get; init; }

    /// <summary>The document of <see cref="Table"/> that has the members of its networks; null if there is none.</summary>
    public Document? Networks { get; init; }

    /// <summary>The writes that have pastiche delete its images, except those of <paramref name="successors"/>, once nothing else needs them.</summary>
    public IEnumerable<InfoWrite> ReleaseImages(IEnumerable<ListedService> successors, DateTimeOffset now)
    {
        var own = Services.SelectMany(service => service.OwnFiles).ToList();
        var unused = own.Count == 0 ? own : own.Except(successors.SelectMany(service => service.OwnFiles));
        return unused.Select(sum => ReleasedFiles.Release(sum, now));
    }

    public static AppliedList Read(Document document) =>
        document.Parse(ListBody.Parser) is { } body
            ? Of(body, document)
            : new("", new ListBody(), [], "it is not a signed list");

    public static AppliedList Of(ListBody body, Document? document = null)
    {
        var name = HordeNames.Qualify(body.Horde, body.Name);
        if (body.Version != ListFormat.VersionOf(body))
            return Unreadable($"it has format {body.Version}, which this fulcrum doesn't know");
        if (!NameRules.Holds(body.Name))
            return Unreadable($"its name must be {NameRules.InWords}");
        if (HordeNames.HordeOf(name) != body.Horde)
            return Unreadable("its name can't have two dashes in a row, which mark a horde");
        var khan = KhanList.Read(body.Source, body.Horde, body.Confined);
        if (khan.Errors is [var error, ..])
            return Unreadable($"this fulcrum finds an error on its line {error.Line}: {error.Message.TrimEnd('.')}");
        var artifacts = body
            .Artifacts.Select(artifact => ListFormat.Qualify(body.Horde, artifact))
            .ToLookup(artifact => ServiceNames.ApiOf(artifact.Instance));
        var services = new List<ListedService>();
        foreach (var statement in khan.Services)
        {
            if (
                !ListedService.TryCreate(
                    name,
                    document,
                    statement,
                    artifacts[statement.Name].FirstOrDefault(),
                    body,
                    khan.Networks,
                    out var service,
                    out var problem
                )
            )
                return Unreadable(problem);
            services.Add(service);
        }
        return new(name, body, services, null) { Document = document };

        AppliedList Unreadable(string problem) => new(name, body, [], problem) { Document = document };
    }
}
