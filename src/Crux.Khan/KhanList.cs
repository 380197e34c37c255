using Crux.Khan.Model;
using Crux.Khan.Syntax;

namespace Crux.Khan;

/// <summary>A list of services that should run, or the mistakes in its text.</summary>
/// <param name="Services">Ordered by name. Empty if there are errors.</param>
/// <param name="Errors">In the order of the text.</param>
public sealed record KhanList(IReadOnlyList<Service> Services, IReadOnlyList<KhanError> Errors)
{
    /// <summary>The most services in one list.</summary>
    public const int MaxServices = 1_000;

    /// <summary>The most instances of one service.</summary>
    public const int MaxCount = 100_000;

    /// <summary>How deep parentheses, operators and named sets may nest.</summary>
    public const int MaxNesting = 32;

    /// <summary>Reading stops after this many errors.</summary>
    public const int MaxErrors = 50;

    /// <summary>The text of each <c>let</c> statement with standard spacing, by the name of its set.</summary>
    public IReadOnlyDictionary<string, string> Sets { get; init; } = new Dictionary<string, string>();

    /// <summary>Its <c>ingress</c> statement; null if it has none.</summary>
    public IngressSettings? Ingress { get; init; }

    /// <summary>Its <c>volume</c> statements, in the order of the text.</summary>
    public IReadOnlyList<NamedVolume> Volumes { get; init; } = [];

    /// <summary>What its <c>join</c> lines say.</summary>
    public ListNetworks Networks { get; init; } = ListNetworks.None;

    /// <summary>Parses and checks a list. Never throws for bad text.</summary>
    /// <param name="horde">If given, services get their full names, except after <c>uses</c> and in templates.</param>
    /// <param name="confined">The services with the closed defaults, without their horde. Those have a private network, unless they say otherwise.</param>
    public static KhanList Read(string text, string horde = "", IEnumerable<string>? confined = null)
    {
        if (text.Length > KhanText.MaxBytes)
            return new(
                [],
                [
                    new KhanError(
                        1,
                        1,
                        1,
                        $"The list is larger than {KhanText.MaxBytes / 1024} KiB.",
                        "Split it into several lists."
                    ),
                ]
            );
        var tokens = new TokenReader(Lexer.Split(KhanText.Normalize(text))) { Horde = horde };
        var names = new NamedSets();
        var statements = new StatementParser(tokens, names) { Confined = [.. confined ?? []] };
        var services = statements.ReadAll();
        ListChecker.Check(services, names, tokens);
        statements.Ingress.Check();
        var networks = ListNetworks.Of(services.Select(it => it.Service));
        ListChecker.CheckNames(services, networks, tokens);
        return tokens.Errors.Count > 0
            ? new([], [.. tokens.Errors.OrderBy(error => error.Line).ThenBy(error => error.Column)])
            : new([.. services.Select(it => it.Service).OrderBy(service => service.Name, StringComparer.Ordinal)], [])
            {
                Sets = names.Lines,
                Networks = networks,
                Volumes = statements.Volumes.Volumes,
                Ingress = statements.Ingress.Settings,
            };
    }
}
