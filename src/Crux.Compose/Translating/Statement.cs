using System.Text;
using Crux.Compose.Reading;

namespace Crux.Compose.Translating;

/// <summary>The statement that one service becomes, while it is being written.</summary>
/// <param name="name">In the Compose file.</param>
internal sealed class Statement(string name, string api, Node service, MessageLog log, ListBudget budget)
{
    /// <summary>The limits of a manifest.</summary>
    public const int MaxSecrets = 1_024,
        MaxSecretBytes = 32 << 10;

    private readonly HashSet<string> _comments = [];

    public string Name => name;

    public string Api => api;

    /// <summary>The name of its list.</summary>
    public required string List { get; init; }

    public Node Service => service;

    public bool IsJob { get; set; }

    /// <summary>Whether its file says when it is restarted.</summary>
    public bool HasRestartRule { get; set; }

    /// <summary>How many instances it has; null for one on each node.</summary>
    public int? Count { get; set; } = 1;

    /// <summary>The service beside which it runs.</summary>
    public Statement? Main { get; set; }

    /// <summary>The service in whose network it is; itself, unless it has <c>network_mode: service:…</c>.</summary>
    public Statement NetworkOwner
    {
        get => field ?? this;
        set;
    }

    public bool IsOnHostNetwork => NetworkOwner.Service["network_mode"]?.Text == "host";

    /// <summary>Whether all its networks are internal, or it has none. Then it publishes no port, and connects only to its peers.</summary>
    public bool IsInternal { get; set; }

    public List<Statement> After { get; } = [];

    /// <summary>Those of <see cref="After"/> that must be healthy. Docker waits only for the start of the others.</summary>
    public HashSet<Statement> NeedsHealthy { get; } = [];

    /// <summary>What nodes must meet.</summary>
    public List<string> Conditions { get; } = [];

    /// <summary>Further clauses of its first line.</summary>
    public List<string> Clauses { get; } = [];

    /// <summary>Its block. A line without code is a comment.</summary>
    public List<(string Code, string Comment, Place Place)> Lines { get; } = [];

    public List<ServiceSecret> Secrets { get; } = [];

    /// <summary>Its <c>file</c> lines.</summary>
    public FileLines Files => field ??= new(this);

    /// <summary>By a <c>port</c> line: the same with its IPv6 address.</summary>
    public Dictionary<string, string> WithIpv6 { get; } = [];

    /// <summary>The names of its TCP ports, by number.</summary>
    public OrderedDictionary<int, string> Ports { get; } = [];

    /// <summary>By a line of <see cref="Lines"/>: what release 0.4 wrote in its place, and what the difference does.</summary>
    public Dictionary<string, (string Earlier, string Effect)> Revisions { get; } = [];

    /// <summary>Notes that a line was another in release 0.4, so that a service that runs with that one need not be replaced.</summary>
    /// <param name="earlier">Empty if there was none.</param>
    public void Revise(string earlier, string code, string effect)
    {
        if (earlier != code)
            Revisions[code] = (earlier, effect);
    }

    public void Add(Node from, string code, string comment = "")
    {
        budget.SpendOnLine(from.Place, code.Length + MessageLog.Printable(comment).Length);
        _comments.Add(comment);
        Lines.Add((code, comment, from.Place));
    }

    /// <summary>Adds a setting that has several lines.</summary>
    public void AddBlock(Node from, IEnumerable<string> lines)
    {
        foreach (var line in lines)
            Add(from, line);
    }

    public void Note(Node at, string topic, string text) => Tell(MessageKind.Note, at, topic, text);

    public void Todo(Node at, string topic, string text) => Tell(MessageKind.Todo, at, topic, text);

    public void Refuse(Node at, string topic, string text) => log.Add(MessageKind.Error, at.Place, name, topic, text);

    public void Try(Action step) => log.Try(name, step);

    /// <summary>Translates a key of the service, if it has that. A problem does not stop the others.</summary>
    public void With(string key, Action<Node> translate) => With(service, key, translate);

    public void With(Node? map, string key, Action<Node> translate)
    {
        if (map?.Take(key) is { } value && !log.Try(name, () => translate(value)))
            map.TakeAll(key);
    }

    /// <summary>The same for each item of a list.</summary>
    public void WithEach(string key, Action<Node> translate) => With(key, list =>
        {
            foreach (var item in list.AsList(key).Where(item => !log.Try(name, () => translate(item))))
                item.Fields?.Keys.ToList().ForEach(inner => item.TakeAll(inner));
        });

    /// <summary>Keeps a value out of the list, and returns the string that reads it.</summary>
    /// <param name="value">Null if the operator must set it.</param>
    public string AddSecret(Node at, string wanted, string? value)
    {
        if (Secrets.Count == MaxSecrets || Encoding.UTF8.GetByteCount(value ?? "") > MaxSecretBytes)
        {
            var text =
                $"A service has at most {MaxSecrets} secrets, each of up to {MaxSecretBytes >> 10} KiB. Use fewer or smaller ones.";
            throw new ComposeException(at.Place, "too many secrets", text);
        }
        var key = string.Concat(
                wanted.TakeLast(100).Select(c => char.IsAsciiLetterOrDigit(c) || c is '_' or '.' ? c : '-')
            )
            .TrimStart('-');
        // A manifest ignores the case of its keys.
        while (key.Length == 0 || Secrets.Exists(other => other.Key.Equals(key, StringComparison.OrdinalIgnoreCase)))
            key += "_2";
        budget.SpendOnSecret(at.Place, value?.Length ?? 0);
        Secrets.Add(new(api, key, value));
        if (value is null)
            Todo(
                at,
                "secret not set",
                $"The secret {key} has no value here. Give it one in the project, or run: crux secret set {api} {key}"
            );
        return $"\"${{secret.{key}}}\"";
    }

    private void Tell(MessageKind kind, Node at, string topic, string text)
    {
        log.Add(kind, at.Place, name, topic, text);
        if (!_comments.Contains(text))
            Add(at, "", text);
    }
}
