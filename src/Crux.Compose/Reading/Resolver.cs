namespace Crux.Compose.Reading;

/// <summary>The last step of reading: adds <c>env_file</c> and <c>label_file</c>, and fills in what is inherited from the environment.</summary>
internal sealed class Resolver(SourceFiles sources, Scope scope, MessageLog log)
{
    /// <summary>By service, an <c>env_file</c> that is optional and does not exist.</summary>
    public Dictionary<string, Node> MissingFiles { get; } = [];

    public void Resolve(Node root)
    {
        Inherit(root);
        foreach (
            var (name, service) in root["services"]?.Fields?.Where(service => service.Value.Fields is not null) ?? []
        )
        {
            log.Try(name, () => AddFiles(name, service, "env_file", "environment"));
            log.Try(name, () => AddFiles(name, service, "label_file", "labels"));
        }
    }

    /// <summary>The part that an included project does with its own variables and its own folder.</summary>
    public void Inherit(Node root)
    {
        foreach (var service in root["services"]?.Fields?.Values.AsEnumerable() ?? [])
        {
            InheritValues(service["environment"]);
            InheritValues(service["build"]?["args"]);
            if (service["build"] is { Fields: not null } build && build["context"] is null)
                build.Fields["context"] = build.With(scope.Folder);
        }
        foreach (
            var item in new[] { "secrets", "configs" }.SelectMany(kind =>
                root[kind]?.Fields?.Values.AsEnumerable() ?? []
            )
        )
        {
            if (item["environment"] is { Text: { } name } variable && item["content"] is null)
                item.Fields!["content"] = ValueOf(name, variable)
                    ?? variable.With("") with
                    {
                        Secret = name,
                        IsMissing = true,
                    };
        }
    }

    private Node? ValueOf(string name, Node at) =>
        scope.Find(name) is { } value
            ? value with
            {
                Place = at.Place,
                Secret = value.Secret is not null || SecretWords.IsSecret(name, value.Text!) ? name : null,
            }
            : null;

    private void InheritValues(Node? variables)
    {
        foreach (var (name, value) in variables?.Fields?.Where(variable => variable.Value.IsNull).ToList() ?? [])
            variables!.Fields![name] = ValueOf(name, value) ?? value with { UnsetVariable = name };
    }

    private void AddFiles(string serviceName, Node service, string key, string target)
    {
        if (!service.Fields!.Remove(key, out var files))
            return;
        var values = new OrderedDictionary<string, Node>();
        var own = service[target];
        foreach (var file in files.AsList(key))
        {
            var path = (file["path"] ?? file).AsText(key);
            if (sources.Exists(path) || file["required"]?.AsFlag("required") is not false)
                sources.ReadVariables(
                    path,
                    file.Place,
                    name => scope.Find(name) ?? own?[name],
                    values,
                    isRaw: file["format"]?.Text == "raw"
                );
            else if (key == "env_file")
                MissingFiles.TryAdd(serviceName, file["path"] ?? file);
        }
        foreach (var (name, value) in own?.Fields ?? [])
            values[name] = value;
        service.Fields[target] = new Node(files.Place) { Fields = values };
    }
}
