namespace Crux.Compose.Reading;

/// <summary>Reads all files of a project in the order of Compose: variables, long forms, <c>extends</c>, <c>include</c>, merging, profiles.</summary>
internal sealed class ProjectLoader
{
    private const string NameVariable = ComposeVariables.ProjectName;

    private static readonly string[] Kinds = ["services", "volumes", "networks", "secrets", "configs"];

    private readonly ComposeOptions _options;
    private readonly MessageLog _log = new();
    private readonly Budget _budget = new();
    private readonly OuterVariables _variables = new();
    private readonly SourceFiles _sources;
    private readonly Merger _merger;
    private readonly HashSet<string> _defined = [];
    private readonly Dictionary<string, Node> _leftOut = [];
    private Place _start;
    private string _name = "";

    public ProjectLoader(ComposeOptions options, IProjectFiles files)
    {
        _options = options;
        _sources = new(files, _log, _budget);
        _merger = new(_budget);
        _start = new(options.Files[0], 1);
    }

    public ComposeProject Load()
    {
        var root = new Node(_start).Map();
        var missingFiles = new Dictionary<string, Node>();
        _log.Run(() =>
        {
            var (paths, scope) = FindSources();
            _name = FindName(paths, scope);
            root = ReadProject(
                paths,
                _start,
                scope with
                {
                    Find = name => name == NameVariable ? new Node(_start) { Text = _name } : scope.Find(name),
                }
            );
            KeepEnabled(
                root,
                _options.Profiles.Count > 0
                    ? _options.Profiles
                    : scope.Find(ComposeVariables.Profiles)?.Text!.Split(',') ?? []
            );
            new SkippedServices(_options.Skipped, _log).Remove(root, _leftOut);
            var resolver = new Resolver(_sources, scope, _log);
            resolver.Resolve(root);
            missingFiles = resolver.MissingFiles;
            ComposeVariables.Check(_defined.Union(_options.VariableNames), scope.Find, _variables.WasRead, _log);
        });
        return new(_name, _start.File, root, _log, _sources.SecretValues)
        {
            Stored = _options.Stored,
            Variables = _variables,
            LeftOut = _leftOut,
            MissingFiles = missingFiles,
        };
    }

    private static string Normal(string name) =>
        string.Concat(name.ToLowerInvariant().Where(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_'))
            .TrimStart('-', '_');

    private Node? FindInShell(string name) =>
        _options.Variable(name) is { } text ? new Node(_start) { Text = text, IsFromOutside = true } : null;

    // The project's files, and its variables.
    private (List<string> Paths, Scope Scope) FindSources()
    {
        var folder = Path.GetDirectoryName(_start.File)!;
        var named =
            _options.EnvFiles.Count > 0
                ? _options.EnvFiles
                : PathsIn(FindInShell(ComposeVariables.EnvFiles), ",", folder);
        var readsDefault = named.Count == 0 && !ComposeVariables.IsOn(FindInShell(ComposeVariables.DisableEnvFile));
        var scope = new Scope(folder, FindInShell, []);
        if (named.Count > 0 || readsDefault)
            scope = WithVariables(scope, named, _start);
        if (
            _options is not { AddsOverride: true, Files: [var only] }
            || !ComposeOptions.DefaultNames.Contains(Path.GetFileName(only))
        )
            return ([.. _options.Files], scope);

        // It is noted, so that a missing .env can't bring the developers' override back.
        var chosen = _variables.Note(ComposeVariables.Files, scope.Find(ComposeVariables.Files), _start);
        var separator = scope.Find(ComposeVariables.PathSeparator)?.Text is { Length: > 0 } given ? given : ":";
        if (PathsIn(chosen, separator, folder) is not [var first, ..] paths)
            return (WithOverride(only), scope);
        var names = string.Join(", ", paths.Select(path => Path.GetRelativePath(folder, path)));
        _log.Add(
            MessageKind.Note,
            chosen!.Place,
            "",
            "Compose variable",
            $"{ComposeVariables.Files} chooses the files: {names}. For others, use -f."
        );
        _start = new(first, 1);
        scope = scope with { Folder = Path.GetDirectoryName(first)! };
        return (paths, readsDefault && scope.Folder != folder ? WithVariables(scope, [], _start) : scope);
    }

    private static List<string> PathsIn(Node? list, string separator, string folder) =>
        [
            .. (list?.AsPlain(ComposeVariables.Files) ?? "")
                .Split(separator, StringSplitOptions.RemoveEmptyEntries)
                .Select(path => Path.GetFullPath(path, folder)),
        ];

    private List<string> WithOverride(string only)
    {
        string[] names =
        [
            "compose.override.yml",
            "compose.override.yaml",
            "docker-compose.override.yml",
            "docker-compose.override.yaml",
        ];
        if (
            names.Select(name => Path.Join(Path.GetDirectoryName(only), name)).FirstOrDefault(_sources.Exists)
            is not { } found
        )
            return [only];
        _log.Add(
            MessageKind.Note,
            new(found, 1),
            "",
            "override",
            $"This file is read too. To leave it out, write: -f {Path.GetFileName(only)}"
        );
        return [only, found];
    }

    private Scope WithVariables(Scope outer, IReadOnlyList<string> paths, Place at)
    {
        var values = new OrderedDictionary<string, Node>();
        foreach (var path in paths.Count > 0 ? paths : new[] { Path.Join(outer.Folder, ".env") }.Where(_sources.Exists))
            _sources.ReadVariables(path, at, outer.Find, values);
        _defined.UnionWith(values.Keys);
        return outer with { Find = name => outer.Find(name) ?? values.GetValueOrDefault(name) };
    }

    private string FindName(List<string> paths, Scope scope)
    {
        var written = paths
            .SelectMany(path => _sources.PeekYaml(path, _start))
            .Select(document => document["name"])
            .LastOrDefault(it => it is not null);
        string?[] choices =
        [
            _options.ProjectName,
            scope.Find(NameVariable)?.Text,
            written is null ? null : Interpolator.FillAll(written, scope.Find, _log, _budget).Text,
            Path.GetFileName(scope.Folder),
        ];
        return Normal(choices.FirstOrDefault(choice => !string.IsNullOrEmpty(choice)) ?? "") is { Length: > 0 } name
            ? name
            : throw new ComposeException(
                _start,
                "name",
                "A project's name needs letters of a-z, or digits. Write 'name: shop', or use --project-name."
            );
    }

    private void KeepEnabled(Node root, IReadOnlyList<string> enabled)
    {
        if (root["services"] is not { Fields: { } services } all)
            return;
        foreach (var (name, service) in services)
        {
            var profiles = service["profiles"]?.AsList("profiles").ConvertAll(profile => profile.AsText("profiles"))
                ?? [];
            if (profiles.Count == 0 || enabled.Any(profile => profile == "*" || profiles.Contains(profile.Trim())))
                continue;
            _leftOut[name] = service;
            _log.Add(
                MessageKind.Note,
                service.Place,
                name,
                "profiles",
                $"It is left out. To run it, add: --profile {profiles[0]}"
            );
        }
        root.Fields!["services"] = all with { Fields = new(services.Where(it => !_leftOut.ContainsKey(it.Key))) };
    }

    private Node ReadProject(IEnumerable<string> paths, Place at, Scope scope)
    {
        var root = new Node(_start).Map();
        foreach (var path in paths)
        {
            foreach (var document in ReadFile(path, at, scope))
            {
                var extended = new Dictionary<string, Node>();
                foreach (var name in document["services"]?.Fields!.Keys.ToList() ?? [])
                    _log.Try(name, () => extended[name] = Extend(document, name, path, at, scope));
                foreach (var (name, service) in extended)
                    document["services"]!.Fields![name] = service;
                foreach (var entry in document["include"]?.AsList("include") ?? [])
                    _log.Try("", () => Include(document, entry, scope.Enter(path, entry.Place, "include")));
                document.Fields!.Remove("include");
                root = _merger.Merge(root, document, "") ?? root;
            }
        }
        return root;
    }

    private List<Node> ReadFile(string path, Place at, Scope scope) =>
        _sources
            .ReadYaml(path, at)
            .FindAll(it => !it.IsNull)
            .ConvertAll(written =>
            {
                if (written.Fields is null)
                    throw new ComposeException(
                        written.Place,
                        "not a Compose file",
                        "This is not a Compose file, which has a line 'services:'."
                    );
                var document = Interpolator.FillAll(
                    written,
                    name => _variables.Note(name, scope.Find(name), written.Place),
                    _log,
                    _budget
                );
                FormsOf(scope).Rewrite(document);
                return document;
            });

    private LongForms FormsOf(Scope scope) => new(scope.Folder, _options.Variable("HOME") ?? "/", _log, _budget);

    private Node Extend(Node document, string name, string path, Place at, Scope scope)
    {
        var service = document["services"]?.Fields!.GetValueOrDefault(name)
            ?? throw new ComposeException(
                at,
                "extends",
                $"{Path.GetFileName(path)} has no service '{name}'. Correct 'extends'."
            );
        if (service["extends"] is not { } extends)
            return service;
        var inner = scope.Enter($"{path}#{name}", extends.Place, "extends");
        var baseName = extends["service"]?.Text ?? throw extends.Wrong("extends", "a name, or a map with 'service'");
        if (extends["file"]?.Text is { } file)
        {
            inner = inner with { Folder = Path.GetDirectoryName(file) ?? "/" };
            document = ReadFile(file, extends.Place, inner).LastOrDefault() ?? extends.Map();
            path = file;
        }
        var basis = _budget.Copy(Extend(document, baseName, path, extends.Place, inner), extends.Place);
        var merged = (_merger.Merge(basis, service.Copy(), "/services/*") ?? service.Map()) with
        {
            Place = service.Place,
        };
        merged.Fields!.Remove("extends");
        return merged;
    }

    private void Include(Node document, Node entry, Scope scope)
    {
        var forms = FormsOf(scope);
        var paths = PathsOf(entry.Text is null ? entry["path"] : entry);
        if (paths.Count == 0)
            throw entry.Wrong("include", "a list of paths, or of maps with 'path'");
        var folder = PathsOf(entry["project_directory"]).FirstOrDefault() ?? Path.GetDirectoryName(paths[0]) ?? "/";
        var inner = WithVariables(scope with { Folder = folder }, PathsOf(entry["env_file"]), entry.Place);
        var included = ReadProject(paths, entry.Place, inner);
        new Resolver(_sources, inner, _log).Inherit(included);
        foreach (var kind in Kinds.Where(kind => included[kind] is not null))
        {
            // What the including file says about the same name overrides it.
            document.Fields![kind] = _merger.Merge(included[kind], document[kind] ?? entry.Map(), $"/{kind}")
                ?? entry.Map();
        }

        List<string> PathsOf(Node? value) =>
            value is null
                ? []
                : LongForms.ListOf(value).AsList("include").ConvertAll(path => forms.Absolute(path, "include").Text!);
    }
}
