using Crux.Khan;
using Crux.Node.Systems;
using Google.Protobuf;

namespace Crux.Placement.Lists;

/// <summary>A list as group info holds it. Reading it does not check its signature.</summary>
/// <param name="Problem">Why this daemon can't read it, as a clause; null if it can. Then it has no services.</param>
internal sealed record AppliedList(string Name, ListBody Body, IReadOnlyList<ListedService> Services, string? Problem)
{
    public ReadOnlyMemory<byte> Raw { get; init; }

    public SignedDocument? Document { get; init; }

    public long Revision { get; init; }

    public static AppliedList Read(ReadOnlyMemory<byte> raw)
    {
        try
        {
            if (SignedDocument.TryRead(raw, out var document))
                return Of(ListBody.Parser.ParseFrom(document.Body.Span)) with { Raw = raw, Document = document };
        }
        catch (InvalidProtocolBufferException)
        {
            // Reported below.
        }
        return new("", new ListBody(), [], "it is not a signed list");
    }

    public static AppliedList Of(ListBody body)
    {
        if (body.Version != ListFormat.Version)
            return Unreadable($"it has format {body.Version}, which this fulcrum doesn't know");
        if (!NameRules.Holds(body.Name))
            return Unreadable($"its name must be {NameRules.InWords}");
        var khan = KhanList.Read(body.Source);
        if (khan.Errors is [var error, ..])
            return Unreadable($"this fulcrum finds an error on its line {error.Line}: {error.Message.TrimEnd('.')}");
        var artifacts = body.Artifacts.ToLookup(artifact => InstanceStates.ApiOf(artifact.Instance));
        var services = new List<ListedService>();
        foreach (var statement in khan.Services)
        {
            if (!ListedService.TryCreate(body.Name, statement, artifacts[statement.Name].FirstOrDefault(), out var service, out var problem))
                return Unreadable(problem);
            services.Add(service);
        }
        return new(body.Name, body, services, null);

        AppliedList Unreadable(string problem) => new(body.Name, body, [], problem);
    }

    /// <summary>Why a node must not run this list, as a clause; null if it may.</summary>
    public string? FindProblem(string flockId, Func<Id128, Machines.Flock.Authority.OperatorRole> roleOf) =>
        Problem ?? (Document is null ? "it is not signed" : Document.FindProblem(ListFormat.Kind, flockId, roleOf));
}
