using System.CommandLine;
using System.CommandLine.Parsing;
using Crux.Cli.Contexts;
using Crux.Cli.Text;
using Crux.Operations;

namespace Crux.Cli.Running;

/// <summary>The options that every command takes.</summary>
internal sealed class GlobalOptions
{
    /// <summary>Not the option's default value, which help would print as 00:00:05.</summary>
    public static readonly TimeSpan DefaultTimeout = TimeSpan.FromSeconds(5);

    public const string AllowStopName = "--allow-stop",
        BelieveName = "--believe";

    private static readonly TimeSpan LongestTimeout = TimeSpan.FromHours(1);

    private readonly Terminal _terminal;
    private bool _ignoresVariables;

    public GlobalOptions(Terminal terminal)
    {
        _terminal = terminal;
        Context = UnsetVariable.Refuse(
            new Option<string?>("--context")
            {
                Description = "Use this context of 'crux context list', and ignore the CRUX__ variables",
                HelpName = "CONTEXT",
                Recursive = true,
            }
        );
        Socket = new Option<string>("--socket")
        {
            Description = $"The node's Unix socket; also {NodeSocket.Variable} in the environment",
            HelpName = "PATH",
            Recursive = true,
            DefaultValueFactory = _ =>
                (ChosenContext is { } context ? context.Socket : Variable(NodeSocket.Variable))
                ?? NodeSocket.DefaultPath,
        };
        OperatorKey = new Option<string?>("--operator-key")
        {
            Description =
                $"The operator key that signs changes and authenticates to --host; also {OperatorKeyVariable}. It never leaves this machine",
            HelpName = "FILE",
            Recursive = true,
            DefaultValueFactory = _ => FindOperatorKey(),
        };
        Host = new Option<string?>("--host")
        {
            Description = $"Ask the node at an address instead of this machine's; also {HostVariable}",
            HelpName = "ADDRESS[:PORT]",
            Recursive = true,
            DefaultValueFactory = _ => ChosenContext is { } context ? context.Host : Variable(HostVariable),
        };
        NodeId = new Option<string?>("--node-id")
        {
            Description = "The expected id of the node at --host; needed on first contact with a flock",
            HelpName = "ID",
            Recursive = true,
            DefaultValueFactory = _ => ChosenContext?.NodeId,
        };
        Horde = UnsetVariable.Refuse(
            new Option<string?>("--horde")
            {
                Description = $"Act in this horde; also {HordeNames.Variable}",
                HelpName = "NAME",
                Recursive = true,
            }
        );
        Json = new Option<bool>("--json")
        {
            Description = "Answer with one JSON object (keys: docs/reference/commands.md)",
            Recursive = true,
        };
        Timeout = new Option<TimeSpan>("--timeout")
        {
            Description = "How long to wait for the node [default: 5s]",
            HelpName = "TIME",
            Recursive = true,
            CustomParser = ReadTimeout,
        };
    }

    /// <summary>The environment variable that names the operator's key.</summary>
    public const string OperatorKeyVariable = SessionOptions.KeyVariable;

    /// <summary>The environment variable that names the node to ask.</summary>
    public const string HostVariable = "CRUX__HOST";

    /// <summary>The context that supplies the defaults of the options; null if the variables do.</summary>
    public NamedContext? ChosenContext { get; private set; }

    /// <summary>The horde of a command that has no <c>--horde</c>.</summary>
    public string? DefaultHorde =>
        _ignoresVariables ? ChosenContext?.Horde : _terminal.Variable(HordeNames.Variable) ?? ChosenContext?.Horde;

    public Option<string?> Context { get; }

    public Option<string> Socket { get; }

    public Option<string?> OperatorKey { get; }

    public Option<string?> Host { get; }

    public Option<string?> NodeId { get; }

    public Option<string?> Horde { get; }

    /// <summary>Only on the commands that can take a node from an instance.</summary>
    public Option<bool> AllowStop { get; } =
        new(AllowStopName) { Description = "Also if this stops running instances without a replacement" };

    /// <summary>Only of the commands that give orders.</summary>
    public Option<string[]> Believe { get; } =
        new(BelieveName)
        {
            Description = "Sign despite a failed check of the node's answer; the error message gives the ID",
            HelpName = "ID",
        };

    public Option<bool> Json { get; }

    public Option<TimeSpan> Timeout { get; }

    /// <summary>The option or variable that sets the current context aside; null if there is none.</summary>
    // Half of a context must never be joined with an address or a key that was meant for another flock.
    public string? OverrideOfContext(ParseResult parsed) =>
        Array.Find<Option>([Host, Socket, OperatorKey], option => parsed.GetResult(option) is { Implicit: false })?.Name
        ?? Array.Find([HostVariable, NodeSocket.Variable, OperatorKeyVariable], name => Variable(name) is not null);

    /// <summary>Sets <see cref="ChosenContext"/>, and says whether there is one. The command line must then be parsed again.</summary>
    /// <exception cref="Failure">The named context does not exist, or the file of contexts can't be read.</exception>
    public bool ChooseContext(ParseResult parsed)
    {
        // These must work with a damaged file too, and 'crux context add' must not copy the current context.
        if (
            parsed.CommandResult.Command is RootCommand
            || CommandPath.Of(parsed).Split(' ')[0] is "context" or "completion"
        )
            return false;
        var named = parsed.GetResult(Context) is { Tokens: [{ Value.Length: > 0 } name] } ? name.Value : null;
        if (named is null && OverrideOfContext(parsed) is not null)
            return false;
        var contexts = new ContextStore(_terminal).Read();
        if ((named ?? contexts.Current) is not { } chosen)
            return false;
        var context = contexts.Get(chosen);
        // The stored id is that of the stored address.
        ChosenContext = parsed.GetResult(Host) is { Implicit: false } ? context with { NodeId = null } : context;
        _ignoresVariables = named is not null;
        return true;
    }

    private string? Variable(string name) => _terminal.Variable(name) is { Length: > 0 } value ? value : null;

    private string? FindOperatorKey()
    {
        if (ChosenContext is { } context)
            return context.OperatorKey;
        if (Variable(OperatorKeyVariable) is { } named)
            return named;
        var usual = Path.Join(Variable("HOME"), Node.Security.OperatorKey.DefaultPath);
        return Path.IsPathRooted(usual) && File.Exists(usual) ? usual : null;
    }

    /// <summary>Null if it is a valid value of <c>--timeout</c>.</summary>
    public static string? FindTimeoutProblem(string text, out TimeSpan span)
    {
        if (!DurationText.TryParse(text, out span, out var problem))
            return problem;
        return span <= TimeSpan.Zero || span > LongestTimeout ? "--timeout is from 1ms to 1h." : null;
    }

    private static TimeSpan ReadTimeout(ArgumentResult result)
    {
        if (FindTimeoutProblem(result.Tokens.Single().Value, out var span) is { } problem)
            result.AddError(problem);
        return span;
    }
}
