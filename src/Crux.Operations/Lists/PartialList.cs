using Crux.Compose;
using Crux.Intent;
using Crux.Khan;
using Crux.Khan.Model;

namespace Crux.Operations.Lists;

/// <summary>Makes the list that has some services as a project has them now, and all others as they are applied. It does no IO.</summary>
public sealed class PartialList
{
    private readonly ListBody _applied;
    private readonly KhanList _before;

    /// <param name="applied">Empty if the project is new.</param>
    /// <param name="named">Services of <paramref name="next"/>.</param>
    public PartialList(ListBody applied, KhanList next, IEnumerable<string> named)
    {
        _applied = applied;
        _before = KhanList.Read(applied.Source);
        var running = _before.Services.Select(service => service.Name).ToHashSet();
        var statements = next.Services.ToDictionary(service => service.Name);
        var chosen = new HashSet<string>();
        var open = new Stack<string>(named);
        while (open.TryPop(out var name))
        {
            if (!statements.TryGetValue(name, out var service) || !chosen.Add(name))
                continue;
            foreach (var needed in NeedsOf(service).Where(other => !running.Contains(other)))
                open.Push(needed);
        }
        Chosen = chosen;
    }

    /// <summary>The named services, and those that they wait for and that the applied list lacks.</summary>
    public IReadOnlySet<string> Chosen { get; }

    private IEnumerable<Service> Kept => _before.Services.Where(service => !Chosen.Contains(service.Name));

    /// <summary>The list to apply. It confines no service yet.</summary>
    /// <param name="next">The whole project, with the artifacts of <see cref="Chosen"/>.</param>
    public ListBody Merge(ListBody next)
    {
        var list = KhanList.Read(next.Source);
        var chosen = list.Services.Where(service => Chosen.Contains(service.Name)).ToList();
        var body = new ListBody
        {
            Version = next.Version,
            Name = next.Name,
            Horde = next.Horde,
            Artifacts = { Pick(_applied.Artifacts, next.Artifacts, it => it.Instance) },
            Origins = { Pick(_applied.Origins, next.Origins, it => it.Instance) },
        };
        var templates = MergeFiles(body.Templates, _applied.Templates, next.Templates, chosen, it =>
            it.TemplateSources
        );
        var folders = MergeFiles(body.Folders, _applied.Folders, next.Folders, chosen, it =>
            it.Folders.Select(line => line.Source)
        );
        body.Source = MergeText(next.Source, list, templates.UnionBy(folders, it => it.Key).ToDictionary());
        return body;
    }

    /// <summary>Each service that a chosen one waits for, and that stays although the project has another version of it.</summary>
    /// <param name="next">As for <see cref="Merge"/>.</param>
    public IEnumerable<(string Service, string Needed)> FindOutdatedNeeds(ListBody next)
    {
        var statements = KhanList.Read(next.Source).Services.ToDictionary(service => service.Name);
        var kept = Kept.ToDictionary(service => service.Name);
        return from name in Chosen.Order(StringComparer.Ordinal)
            from needed in NeedsOf(statements[name])
            where kept.ContainsKey(needed) && statements.ContainsKey(needed)
            where
                !kept[needed].Lines.SequenceEqual(statements[needed].Lines)
                || HasOlderImage(statements[needed], statements[name])
            select (name, needed);

        bool HasOlderImage(Service needed, Service service) =>
            needed.Program.Image == service.Program.Image && ChecksumOf(_applied, needed) != ChecksumOf(next, service);

        static string? ChecksumOf(ListBody body, Service service) =>
            body.Artifacts.FirstOrDefault(it => ServiceNames.ApiOf(it.Instance) == service.Name)?.Checksum;
    }

    private static IEnumerable<string> NeedsOf(Service service) =>
        service.After.Select(it => it.Service).Append(service.Program.Beside).OfType<string>();

    // By the name of a service, or else by the statement's head.
    private static OrderedDictionary<string, KhanStatement> StatementsOf(string text, KhanList list)
    {
        var names = list
            .Services.DistinctBy(service => service.Line)
            .ToDictionary(service => service.Line, service => service.Name);
        var statements = KhanStatement.Split(text).Where(it => it.Tokens.Count > 0);
        return new(
            statements.Select(it => KeyValuePair.Create(names.GetValueOrDefault(it.Tokens[0].Line, it.Head), it))
        );
    }

    private IEnumerable<T> Pick<T>(IEnumerable<T> applied, IEnumerable<T> next, Func<T, string> instanceOf) =>
        applied
            .Where(it => !IsChosen(instanceOf(it)))
            .Concat(next.Where(it => IsChosen(instanceOf(it))))
            .OrderBy(it => ServiceNames.ApiOf(instanceOf(it)), StringComparer.Ordinal);

    private bool IsChosen(string instance) => Chosen.Contains(ServiceNames.ApiOf(instance));

    // A list has one content for each path. If a kept service ships an older one, the chosen services get another path.
    private Dictionary<string, string> MergeFiles<T>(
        IDictionary<string, T> merged,
        IDictionary<string, T> applied,
        IDictionary<string, T> next,
        List<Service> chosen,
        Func<ProgramSettings, IEnumerable<string>> sourcesOf
    )
    {
        var files = new SortedDictionary<string, T>(StringComparer.Ordinal);
        foreach (var source in Kept.SelectMany(service => sourcesOf(service.Program)))
            files[source] = applied[source];
        var renamed = new Dictionary<string, string>();
        foreach (var source in chosen.SelectMany(service => sourcesOf(service.Program)).Distinct())
        {
            var path = source;
            for (var version = 2; files.TryGetValue(path, out var other) && !Equals(other, next[source]); version++)
                path = $"{source}.v{version}";
            files[path] = next[source];
            if (path != source)
                renamed[source] = path;
        }
        foreach (var (path, content) in files)
            merged[path] = content;
        return renamed;
    }

    private string MergeText(string text, KhanList list, Dictionary<string, string> renamed)
    {
        var merged = StatementsOf(_applied.Source, _before);
        var next = StatementsOf(text, list);
        var kept = Kept.Select(service => merged[service.Name]).ToList();
        var chosen = Chosen.Select(name => next[name]).ToList();
        var services = list.Services.Select(service => service.Name).ToHashSet();
        foreach (var (key, statement) in next)
        {
            if (Chosen.Contains(key))
                merged[key] = statement.WithSources(renamed);
            else if (!services.Contains(key) && IsTaken(key, statement))
                merged[key] = statement;
        }
        var whole = string.Concat(merged.Values.Select(statement => statement.Text));
        // The record is a comment before the first statement, which may have been replaced or kept.
        var record = ProjectRecord.Find(text)?.Lines ?? [];
        var outdated = (ProjectRecord.Find(_applied.Source)?.Lines ?? []).Concat(record).ToHashSet();
        var lines = whole.Split('\n').Where(line => !outdated.Contains(line)).ToList();
        lines.InsertRange(lines[0].StartsWith('#') ? 1 : 0, record);
        return KhanFormatter.Format(string.Join('\n', lines));

        // Such as a volume or a set: it comes with the chosen services, unless that would change a kept one.
        bool IsTaken(string key, KhanStatement declaration) =>
            declaration.Tokens is [var keyword, var name, ..]
            && !keyword.Is("ingress")
            && chosen.Exists(it => it.Mentions(name.Text))
            && !(merged.ContainsKey(key) && kept.Exists(it => it.Mentions(name.Text)));
    }
}
