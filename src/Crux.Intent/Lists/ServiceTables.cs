using Crux.Documents;
using Crux.Khan;
using Crux.Khan.Model;
using Crux.Machines.Flock.Keys;
using Google.Protobuf;

namespace Crux.Intent.Lists;

/// <summary>
/// Signs each service of a list by itself, and builds those documents again from the table.
/// Each is a list with one statement, so a node of any release can check it. The members of the list's networks are one more document.
/// </summary>
public static class ServiceTables
{
    internal const uint Version = 1;

    /// <summary>Services that share a large template or many sets would each copy it. Beyond this the list is used whole.</summary>
    private const int MaxExpandedBytes = 8 << 20;

    /// <summary>Leaves room below the limit of a value in group info.</summary>
    private const int MaxTableBytes = 500 << 10;

    /// <summary>The table for a signed list that has no errors; null if it would be too large.</summary>
    public static ServiceTable? Sign(P256NodeSigner signer, string flockId, byte[] signedList)
    {
        var document = new Document(signedList);
        var body = document.Parse(ListBody.Parser)!;
        var khan = KhanList.Read(body.Source);
        var setNames = khan.Sets.Keys.ToList();
        var volumeIndexes = khan.Volumes.Index().ToDictionary(it => it.Item.Name, it => setNames.Count + it.Index);
        var table = new ServiceTable
        {
            Version = Version,
            List = document.Hash,
            Sets = { khan.Sets.Values, khan.Volumes.Select(volume => string.Join('\n', volume.Lines)) },
        };
        table.Services.AddRange(
            khan.Services.Select(service => new SignedService
            {
                Name = service.Name,
                Statement = string.Join('\n', service.Lines),
                Sets =
                {
                    service.Sets().OfType<NodeSet.Named>().Select(set => setNames.IndexOf(set.Name)).Distinct().Order(),
                    service.Program.NamedVolumes.Select(mount => volumeIndexes[mount.Name]),
                },
                Templates = { service.Program.TemplateSources },
                Folders = { service.Program.Folders.Select(folder => folder.Source).Distinct() },
            })
        );
        if (BodiesOf(body, table) is not { } bodies)
            return null;
        foreach (var (service, part) in table.Services.Zip(bodies))
        {
            var signed = new Document(SignedDocument.Sign(signer, ListFormat.Kind, flockId, part)).Signed!;
            service.Signature = ByteString.CopyFrom(signed.Signature.Span);
        }
        if (khan.Networks.Members.Count > 0)
        {
            var networks = NetworksFormat.BodyOf(body, khan.Networks).ToByteArray();
            table.Networks = ByteString.CopyFrom(SignedDocument.Sign(signer, NetworksFormat.Kind, flockId, networks));
        }
        return table.CalculateSize() <= MaxTableBytes ? table : null;
    }

    /// <summary>A list whose services are each described by a document of their own; null if the table is not for this list.</summary>
    /// <param name="earlier">A list whose unchanged documents are used again, so that only changed statements are parsed.</param>
    internal static AppliedList? Split(Document document, ServiceTable table, AppliedList? earlier)
    {
        if (table.Version != Version || table.List != document.Hash || document.Parse(ListBody.Parser) is not { } body)
            return null;
        if (table.Services.Count is 0 or > KhanList.MaxServices || BodiesOf(body, table) is not { } bodies)
            return null;
        var signed = document.Signed!;
        var list = HordeNames.Qualify(body.Horde, body.Name);
        var networks = table.Networks == earlier?.Table?.Networks ? earlier.Networks : Document.Of(table.Networks);
        if (networks is not null && networks.Networks?.List != list)
            return null;
        var known = PartsOf(earlier);
        var services = new SortedDictionary<string, ListedService>(StringComparer.Ordinal);
        foreach (var (entry, part) in table.Services.Zip(bodies))
        {
            var name = HordeNames.Qualify(body.Horde, entry.Name);
            var raw = signed.WithBody(entry.Signature.Span, part);
            var before = known.GetValueOrDefault(name);
            var own = before?.Sources.List is { } same && same.Raw.Span.SequenceEqual(raw) ? same : new Document(raw);
            if (own.List.Services is not [var alone] || alone.Name != name)
                return null;
            var isUnchanged = own == before?.Sources.List && networks == earlier!.Networks;
            if (!services.TryAdd(name, isUnchanged ? before! : alone.Joined(networks)))
                return null;
        }
        return new AppliedList(list, body, [.. services.Values], Problem: null)
        {
            Document = document,
            Table = table,
            Networks = networks,
        };
    }

    /// <summary>
    /// The table with the earlier signature for each unchanged service. Its document then stays the same,
    /// so nothing about that service is stored, sent or planned.
    /// </summary>
    /// <param name="mayKeep">False for a service that applying the list again should change, by its full name.</param>
    internal static ServiceTable KeepSignatures(
        Document document,
        ServiceTable table,
        AppliedList? earlier,
        Func<string, bool> mayKeep
    )
    {
        var kept = table.Clone();
        if (document.Parse(ListBody.Parser) is not { } body || BodiesOf(body, table) is not { } bodies)
            return kept;
        var signer = document.Signed!.SignerKey;
        if (earlier?.Networks?.Signed is { } present && Document.Of(table.Networks)?.Signed is { } next)
        {
            if (present.Body.Span.SequenceEqual(next.Body.Span) && present.SignerKey.Span.SequenceEqual(signer.Span))
                kept.Networks = earlier.Table!.Networks;
        }
        var known = PartsOf(earlier);
        foreach (var (entry, part) in kept.Services.Zip(bodies))
        {
            var name = HordeNames.Qualify(body.Horde, entry.Name);
            if (known.GetValueOrDefault(name)?.Sources.List!.Signed is not { } old || !mayKeep(name))
                continue;
            if (old.Body.Span.SequenceEqual(part) && old.SignerKey.Span.SequenceEqual(signer.Span))
                entry.Signature = ByteString.CopyFrom(old.Signature.Span);
        }
        return kept;
    }

    private static Dictionary<string, ListedService> PartsOf(AppliedList? list) =>
        list?.Table is null ? [] : list.Services.ToDictionary(service => service.Name);

    // These bytes are signed, so every later release must build exactly the same.
    private static List<byte[]>? BodiesOf(ListBody list, ServiceTable table)
    {
        var artifacts = list.Artifacts.ToLookup(artifact => ServiceNames.ApiOf(artifact.Instance));
        var bodies = new List<byte[]>(table.Services.Count);
        var confined = list.Confined.ToHashSet();
        var bytes = 0;
        foreach (var service in table.Services)
        {
            var hasSets = service.Sets.All(index => index >= 0 && index < table.Sets.Count);
            if (
                !hasSets
                || service.Sets.Distinct().Count() < service.Sets.Count
                || !service.Templates.All(list.Templates.ContainsKey)
            )
                return null;
            if (!service.Folders.All(list.Folders.ContainsKey))
                return null;
            var body = new ListBody
            {
                Version = list.Version,
                Name = list.Name,
                Source = string.Join('\n', service.Sets.Select(index => table.Sets[index]).Append(service.Statement)),
                Artifacts = { artifacts[service.Name].Take(1) },
                Horde = list.Horde,
            };
            if (confined.Contains(service.Name))
                body.Confined.Add(service.Name);
            // The document of a service that is not confined stays what it was.
            if (list.Version == ListFormat.ConfinedVersion)
                body.Version = ListFormat.VersionOf(body);
            foreach (var path in service.Templates)
                body.Templates[path] = list.Templates[path];
            foreach (var path in service.Folders)
                body.Folders[path] = list.Folders[path];
            bodies.Add(body.ToByteArray());
            bytes += bodies[^1].Length;
            if (bytes > MaxExpandedBytes)
                return null;
        }
        return bodies;
    }
}
