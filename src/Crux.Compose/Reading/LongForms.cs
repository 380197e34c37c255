namespace Crux.Compose.Reading;

/// <summary>Rewrites the short forms of one file as long ones, and makes its paths absolute.</summary>
/// <param name="folder">What relative paths start from.</param>
/// <param name="home">What <c>~</c> stands for.</param>
internal sealed class LongForms(string folder, string home, MessageLog log, Budget budget)
{
    public void Rewrite(Node root)
    {
        foreach (var (name, service) in root["services"]?.AsMap("services") ?? [])
        {
            EntryLimits.CheckWritten(service);
            log.Try(name, () => RewriteKeys(name, service.AsMap(name), Service));
        }
        foreach (var kind in new[] { "secrets", "configs" })
        {
            foreach (var (name, item) in root[kind]?.AsMap(kind) ?? [])
                RewriteKeys("", item.AsMap(name), (key, value) => key == "file" ? Absolute(value, key) : value);
        }
    }

    public Node Absolute(Node path, string key)
    {
        var text = path.AsPlain(key);
        if (text.Contains('\0', StringComparison.Ordinal))
            throw path.Wrong(key, "a path");
        var expanded = text is ['~', .. var rest] ? Path.Join(home, rest) : text;
        return path.With(Path.TrimEndingDirectorySeparator(Path.GetFullPath(expanded, folder))) with { Written = text };
    }

    public static Node ListOf(Node value) => value.Text is null ? value : value.List([value]);

    // A list of KEY=VALUE becomes a map.
    private static Node Pairs(Node value, string key) =>
        value.Fields is not null
            ? value
            : value.Map(
                value
                    .AsList(key)
                    .Select(item =>
                    {
                        var parts = item.AsText(key).Split('=', 2);
                        // The secret may be what was taken for the key.
                        return item.MayStartWithSecret
                            ? throw item.Wrong(key, "a list of KEY=VALUE, with secrets only in the values")
                            : (parts[0], (Node?)(parts.Length == 2 ? item.With(parts[1]) : new Node(item.Place)));
                    })
            );

    private static Node Names(Node value, string key, Func<Node, Node> settings) =>
        value.Fields is not null
            ? value
            : value.Map(
                value
                    .AsList(key)
                    .Select(item =>
                        (
                            item.Secret is null ? item.AsText(key) : throw item.Wrong(key, "a list of names"),
                            (Node?)settings(item)
                        )
                    )
            );

    private static Node Hosts(Node value, string key) =>
        value.List(
            value.Fields is { } fields
                ? fields.SelectMany(host =>
                    ListOf(host.Value)
                        .AsList(key)
                        .Select(address => address.With($"{host.Key}={address.Text?.Trim('[', ']')}"))
                )
                : value
                    .AsList(key)
                    .Select(item =>
                        item.AsText(key).Split(item.Text!.Contains('=', StringComparison.Ordinal) ? '=' : ':', 2)
                            is [var host, var address]
                            ? item.With($"{host}={address.Trim('[', ']')}")
                            : throw item.Wrong(key, "a list of NAME=ADDRESS")
                    )
        );

    private static Node Device(Node device)
    {
        if (device.Text?.Split(':') is not { } parts)
            return device;
        var target = parts is [_, ['/', ..] given, ..] ? given : parts[0];
        var permissions = parts is [_, .., [not '/', ..] last] ? last : "rwm";
        return device.Map(
            ("source", device.With(parts[0])),
            ("target", device.With(target)),
            ("permissions", device.With(permissions))
        );
    }

    private static Node Grant(Node grant, string key)
    {
        var map = grant.Text is null ? grant : grant.Map(("source", grant));
        var source = map["source"] ?? throw grant.Wrong(key, "a list of names, or of maps with 'source'");
        map.Fields!.TryAdd("target", source.With($"{(key == "secrets" ? "/run/secrets" : "")}/{source.Text}"));
        return map;
    }

    private void RewriteKeys(string service, OrderedDictionary<string, Node> fields, Func<string, Node, Node> rewrite)
    {
        foreach (var (key, value) in fields.Where(field => !field.Value.IsNull).ToList())
        {
            if (!log.Try(service, () => fields[key] = rewrite(key, value) with { Tag = value.Tag }))
                fields.Remove(key);
        }
    }

    private Node Service(string key, Node value) =>
        key switch
        {
            "environment" or "labels" or "annotations" or "sysctls" => Pairs(value, key),
            "command" or "entrypoint" => Command(value, key),
            "dns" or "dns_search" or "tmpfs" => ListOf(value),
            "env_file" => Each(ListOf(value), key, file =>
                Within(file.Text is null ? file : file.Map(("path", file)), "path", Absolute)
            ),
            "label_file" => Each(ListOf(value), key, file => Absolute(file, key)),
            "depends_on" => Names(value, key, item => item.Map(("condition", item.With("service_started")))),
            "networks" => Names(value, key, item => new Node(item.Place)),
            "extra_hosts" => Hosts(value, key),
            "ports" => value.List(value.AsList(key).SelectMany(port => PortForms.Expand(port, budget))),
            "volumes" => Each(value, key, Volume),
            "devices" => Each(value, key, Device),
            "secrets" or "configs" => Each(value, key, grant => Grant(grant, key)),
            "healthcheck" => Within(value, "test", (test, _) =>
                test.Text is null ? test : test.List([new(test.Place) { Text = "CMD-SHELL" }, test])
            ),
            "deploy" => Within(value, "labels", Pairs),
            "build" => Build(value.Text is null ? value : value.Map(("context", value))),
            "extends" => Within(value.Text is null ? value : value.Map(("service", value)), "file", Absolute),
            _ => value,
        };

    private Node Each(Node list, string key, Func<Node, Node> rewrite)
    {
        var items = list.AsList(key);
        budget.Spend(list.Place, items.Count(item => item.Text is not null) * Budget.ValuesOfShortForm, 0);
        return list.List(items.Select(rewrite));
    }

    private static Node Within(Node map, string key, Func<Node, string, Node> rewrite)
    {
        if (map[key] is { } value)
            map.Fields![key] = rewrite(value, key) with { Tag = value.Tag };
        return map;
    }

    private Node Build(Node build)
    {
        var isRemote =
            build["context"]?.Text is { } text
            && (text.Contains("://", StringComparison.Ordinal) || text.StartsWith("git@", StringComparison.Ordinal));
        return Within(Within(isRemote ? build : Within(build, "context", Absolute), "args", Pairs), "labels", Pairs);
    }

    private Node Command(Node value, string key)
    {
        if (value.Text is null)
            return value;
        var (words, stop) = ShellWords.Split(value);
        if (words.Count > EntryLimits.MaxEntries)
            throw EntryLimits.TooMany(value.Place, key);
        if (stop is not null)
            log.Add(
                MessageKind.Note,
                value.Place,
                "",
                key,
                $"No shell reads '{key}', so it ends at '{stop}', as with Compose. For a shell, write: sh -c \"…\""
            );
        return value.List(words.Select(value.With));
    }

    private Node Volume(Node volume)
    {
        if (volume.Text is null)
            return volume["type"]?.Text == "bind" ? Within(volume, "source", Absolute) : volume;
        var parts = volume.Text.Split(':');
        // Compose takes a single letter for a drive of Windows.
        if (parts is [[var letter], var rest, ..] && char.IsAsciiLetter(letter))
            parts = [$"{letter}:{rest}", .. parts[2..]];
        if (parts.Length > 3 || parts.Contains(""))
        {
            const string Advice = "Write SOURCE:TARGET or SOURCE:TARGET:ro, and set the variables in it.";
            throw new ComposeException(volume.Place, "invalid volume", $"{volume.Quoted} is not a volume. {Advice}");
        }
        var isBind = parts is [['.' or '/' or '~', ..] or [_, ':', ..], _, ..];
        var options = parts is [_, _, var given] ? given.Split(',') : [];
        var target = parts[Math.Min(1, parts.Length - 1)];
        var propagation = options.FirstOrDefault(option => option.TrimStart('r') is "shared" or "slave" or "private");
        return volume.Map(
            ("type", volume.With(isBind ? "bind" : "volume")),
            (
                "source",
                parts.Length == 1 ? null
                : isBind ? Absolute(volume.With(parts[0]), "volumes")
                : volume.With(parts[0])
            ),
            ("target", volume.With(target)),
            ("read_only", options.LastOrDefault(option => option is "ro" or "rw") == "ro" ? volume.With("true") : null),
            ("bind", isBind && propagation is not null ? volume.Map(("propagation", volume.With(propagation))) : null),
            ("volume", options.Contains("nocopy") ? volume.Map(("nocopy", volume.With("true"))) : null)
        );
    }
}
