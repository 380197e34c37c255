using Crux.Compose.Reading;
using Crux.Khan;

namespace Crux.Compose.Translating;

/// <summary>Runs all translators over a project, and lets khan check the result.</summary>
internal sealed class ProjectTranslator(
    ComposeProject project,
    IProjectFiles files,
    IReadOnlyDictionary<string, List<string>>? imageVolumes
)
{
    /// <summary>With four names each, so many fill the names that one service may have for the others.</summary>
    private const int MaxServices = 250;

    private readonly MessageLog _log = project.Log;
    private readonly OrderedDictionary<string, Statement> _statements = [];
    private readonly ListBudget _budget = new();
    private readonly List<ImageBuild> _builds = [];
    private readonly List<(string Code, Place Place)> _volumes = [];
    private readonly List<(string Line, Place Place)> _own = [];
    private IReadOnlyDictionary<string, string> _volumeNames = new Dictionary<string, string>();
    private CopyWords? _copies;

    public Translation Translate()
    {
        var name = Names.OfProject(project.Name);
        _log.Run(ReadStatements);
        // If a whole file could not be read, there is nothing more to say.
        if (!_log.HasEnded && (project.Root.Fields!.Count > 0 || !_log.HasErrors))
            _log.Run(TranslateServices);
        var record = new ProjectRecord(project.Name) { Volumes = _volumeNames, Held = project.Stored?.Held ?? [] };
        var writer = new ListWriter(project, record, _volumes, _statements.Values, _own);
        if (!_log.HasEnded)
            _log.Run(() => CheckWithKhan(writer));
        List<Message> messages =
        [
            .. _log.All.OrderBy(it => it.Place.File, StringComparer.Ordinal).ThenBy(it => it.Place.Line),
        ];
        return _log.HasErrors
            ? new(name, "", messages)
            : new(name, KhanFormatter.Format(writer.Text), messages)
            {
                Secrets = [.. _statements.Values.SelectMany(statement => statement.Secrets)],
                Builds = _builds,
                Revisions = _statements
                    .Values.Where(it => it.Revisions.Count > 0)
                    .ToDictionary(
                        it => it.Api,
                        it => it.Revisions.Values.Select(revision => revision.Effect).Distinct().ToList()
                    ),
                Origins = writer.Origins,
            };
    }

    private void CheckWithKhan(ListWriter writer)
    {
        foreach (var error in KhanList.Read(writer.Text).Errors)
        {
            var (place, service) = writer.Origins[error.Line - 1];
            _log.Add(
                MessageKind.Error,
                place,
                service,
                "beyond khan",
                $"Crux can't run this as it is written. {error.Message} {error.Suggestion}"
            );
        }
    }

    private void ReadStatements()
    {
        _own.AddRange(ListStatements.Read(project));
        _copies = ListStatements.TakeCopies(_own, _log);
    }

    private void TranslateServices()
    {
        var root = project.Root;
        var services = root.Take("services")?.Fields ?? [];
        if (services.Count == 0 && root.Fields!.Values.Any(value => (value["image"] ?? value["build"]) is not null))
            throw new ComposeException(
                root.Place,
                "format 1",
                "Compose no longer reads this format either. Indent the services below a line 'services:'."
            );
        if (services.Count == 0)
            throw new ComposeException(
                root.Place,
                "no services",
                "The project has no service to run. Add one below 'services:', or turn a profile on."
            );
        if (services.Count > MaxServices)
            throw new ComposeException(
                root.Place,
                "too large",
                $"A project has at most {MaxServices} services. Split it."
            );
        foreach (var (name, service) in services)
            _log.Try(name, () => Declare(name, service));
        var order = new OrderTranslator(_statements);
        var networks = new NetworkTranslator(root, _statements);
        var storage = new StorageTranslator(project, files, _statements, _copies);
        Each(DeployTranslator.ReadCount);
        Each(order.Read);
        Each(networks.Read);
        Each(storage.Read);
        storage.Decide();
        _volumeNames = storage.VolumeNames.Record;
        new Colocation(_statements.Values, storage.Volumes).Group();
        // After the grouping, so that an image can't change which service is the main one.
        Each(statement => storage.AddImageVolumes(statement, imageVolumes?.GetValueOrDefault(statement.Api) ?? []));
        Each(statement => _builds.AddRange(ImageTranslator.Translate(statement, project)));
        Each(ProcessTranslator.Translate);
        Each(networks.Translate);
        Each(PortTranslator.Translate);
        var outer = new OuterValues(project);
        var routes = new RouteTranslator(project, files, _statements, outer);
        Each(routes.Translate);
        routes.Order.Check();
        Each(EnvironmentTranslator.Translate);
        Each(storage.Translate);
        _log.Try("", () => _volumes.AddRange(storage.Declarations));
        Each(new GrantTranslator(project, files).Translate);
        Each(ContainerTranslator.Translate);
        Each(HealthTranslator.Translate);
        Each(RestartTranslator.TranslateExplicit);
        Each(DeployTranslator.Translate);
        Each(new KhanExtension(_statements, project.LeftOut, outer).Translate);
        Each(RouteTranslator.ReplaceWebPorts);
        Each(new LoadTranslator(_statements.Values).Translate);
        Each(PortTranslator.AddIpv6);
        Each(new RestartTranslator(root, _statements.Values).TranslateDefaults);
        Each(ContainerTranslator.MountFiles);
        Each(UnreadKeys.Report);
        foreach (var volume in root["volumes"]?.Fields?.Values.AsEnumerable() ?? [])
            _log.Try("", () => volume["x-crux"]?.Descend().ToList().ForEach(outer.CheckStatement));
        new ProjectKeys(_log).Check(root);
    }

    private void Declare(string name, Node service)
    {
        service.IsTaken = true;
        _ = service.AsMap(name);
        EntryLimits.CheckMerged(service);
        if (name.Length == 0 || !name.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '.'))
            throw new ComposeException(
                service.Place,
                "name",
                "The name of a service needs letters, digits, '-', '_' or '.'. Rename it."
            );
        var api = Names.OfService(project.Name, name);
        if (_statements.Values.FirstOrDefault(other => other.Api == api) is { } twin)
            throw new ComposeException(
                service.Place,
                "name",
                $"It would be called {api}, and so would '{twin.Name}'. Rename one of them."
            );
        _statements[name] = new(name, api, service, _log, _budget) { List = Translation.ListNameOf(project) };
    }

    private void Each(Action<Statement> translate)
    {
        foreach (var statement in _statements.Values)
            statement.Try(() => translate(statement));
    }
}
