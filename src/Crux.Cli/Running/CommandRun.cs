using System.CommandLine;
using System.Globalization;
using Crux.Cli.Contexts;
using Crux.Cli.Json;
using Crux.Cli.Text;
using Crux.Operations;
using Crux.Protos;

namespace Crux.Cli.Running;

/// <summary>One run of one command: what it was told, and where its answer goes. Every failure ends here as a sentence and an exit code.</summary>
internal sealed class CommandRun(Terminal terminal, GlobalOptions options, ParseResult parsed) : IReply
{
    private const string ClearScreen = "\e[H\e[J";

    private JsonAnswer _answer = new();

    private string? _shownDraft;
    private bool _hasNamedFlock;

    public Terminal Terminal => terminal;

    public ParseResult Parsed => parsed;

    public bool IsJson => parsed.GetValue(options.Json);

    public TimeSpan Timeout =>
        IsGiven(options.Timeout) ? parsed.GetValue(options.Timeout) : GlobalOptions.DefaultTimeout;

    /// <summary>The node at a distance that is asked; null: this machine's. A socket that was named goes before a host of the environment.</summary>
    public string? Host => IsGiven(options.Socket) && !IsGiven(options.Host) ? null : parsed.GetValue(options.Host);

    public string SocketPath => parsed.GetValue(options.Socket)!;

    /// <summary>The options with which another command reaches the same node as the same operator. They name no horde.</summary>
    public List<string> ConnectionArguments
    {
        get
        {
            (Option Option, string? Value)[] settings =
            [
                (options.Socket, Host is null ? SocketPath : null),
                (options.Host, AskedHost),
                (options.NodeId, Contacts?.Current?.Id ?? parsed.GetValue(options.NodeId)),
                (options.OperatorKey, parsed.GetValue(options.OperatorKey)),
                (options.Timeout, IsGiven(options.Timeout) ? parsed.GetResult(options.Timeout)!.Tokens[0].Value : null),
            ];
            return [.. settings.Where(it => it.Value is not null).Select(it => $"{it.Option.Name}={it.Value}")];
        }
    }

    public bool IsProgram => IsJson;

    public bool IsRemote => false;

    public bool CanConfirm => terminal.IsTyped && terminal.IsWatched;

    /// <summary>Which node is asked, and as whom.</summary>
    public SessionOptions Connection =>
        new(SocketPath, Timeout)
        {
            Host = Host,
            NodeId = parsed.GetValue(options.NodeId),
            KeyPath = parsed.GetValue(options.OperatorKey),
            Contacts = Contacts,
            FailsOverEarly = Taught?.Has(Traits.Serves) is true,
        };

    private string? AskedHost => Contacts?.Current?.Address ?? Host;

    private FlockContacts? Contacts => field ??= FindContacts();

    private TaughtCommand? Taught => parsed.CommandResult.Command as TaughtCommand;

    private CallSetup Setup => new(Taught!, CommandPath.Of(parsed), new CommandLineValues(parsed));

    private OperationFacts Facts => Taught is null ? new(CommandPath.Of(parsed)) : Setup.Facts;

    /// <summary>Gives the answer: one line of JSON, written as the command ends, or what <paramref name="table"/> writes for people at once.</summary>
    public void Answer<T>(Func<T> json, Action<Terminal> table)
    {
        if (IsJson)
            _answer.Set(json());
        else
            table(terminal);
        ShowWarnings();
    }

    /// <summary>Writes one answer of many: a line of JSON for each, at once.</summary>
    public void Tell<T>(Func<T> json, Action<Terminal> line)
    {
        ShowWarnings();
        if (IsJson)
            terminal.Out.WriteLine(CruxJson.Text(json()));
        else
            line(terminal);
    }

    /// <summary>It is written under the answer, or as soon as the operation shows anything else. In JSON it is one of the <c>warnings</c>.</summary>
    public void Warn(string text) => _answer.Warnings.Add(text);

    public void Report(string line)
    {
        ShowWarnings();
        if (!IsJson)
            terminal.Out.WriteLine(line);
    }

    public void Log(string line) => terminal.Error.WriteLine(line);

    public void LogWarning(string text) => Paragraph.Write(terminal.Error, terminal, new Cell("!", Tone.Warn), text);

    public IProgressDisplay StartProgress()
    {
        ShowWarnings();
        return new ProgressLine(terminal);
    }

    public async Task<bool> ConfirmAsync(string question, CancellationToken cancellationToken)
    {
        ShowWarnings();
        await terminal.Error.WriteAsync($"{question} [y/N] ", cancellationToken);
        using var input = new StreamReader(terminal.OpenInput());
        var answer = await Task.Run(input.ReadLine, CancellationToken.None).WaitAsync(cancellationToken);
        return answer?.Trim().ToLowerInvariant() is "y" or "yes";
    }

    public Stream OpenInput() => terminal.OpenInput();

    public Stream OpenOutput() => terminal.OpenOutput();

    public string? Variable(string name) => terminal.Variable(name);

    public IEnumerable<string> VariableNames => terminal.VariableNames;

    public bool MayRead(string path) => true;

    public IReply StartDraft()
    {
        var text = new StringWriter(CultureInfo.InvariantCulture);
        return new CommandRun(terminal with { Out = text, Error = text }, options, parsed);
    }

    /// <summary>On a screen the draft replaces the last one, and elsewhere it follows it.</summary>
    public void Replace(IReply draft)
    {
        var collected = (CommandRun)draft;
        collected.WriteAnswer();
        var text = collected.Terminal.Out.ToString();
        if (text == _shownDraft)
            return;

        var isScreen = !IsJson && terminal.Width is not null && terminal.Variable("TERM") is not (null or "dumb");
        var gap = _shownDraft is null || IsJson ? "" : "\n";
        terminal.Out.Write((isScreen ? ClearScreen : gap) + text);
        _shownDraft = text;
    }

    /// <summary>Runs the operation of the command.</summary>
    public Task<int> CallAsync(CancellationToken cancellationToken) =>
        GuardAsync(
            token =>
            {
                var call = Setup.Read(Connection);
                return call.IsEndless
                    ? FollowAsync(end => EndAsync(stop => RunAsync(call, stop), end), token, call.OutlivesReader)
                    : RunAsync(call, token);
            },
            cancellationToken
        );

    /// <summary>Runs a command that goes on until Ctrl-C, or until nobody reads what it writes: neither cuts anything short.</summary>
    public async Task<int> FollowAsync(
        Func<CancellationToken, Task<int>> command,
        CancellationToken cancellationToken,
        bool outlivesReader = false
    )
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var running = command(end.Token);
        if (!outlivesReader && await Task.WhenAny(running, terminal.ReaderLeaves()) != running)
            await end.CancelAsync();
        var code = await running;
        return code == ExitCode.Interrupted ? ExitCode.Ok : code;
    }

    /// <summary>Runs a command that asks the node.</summary>
    public Task<int> AskAsync(
        Func<Session, CancellationToken, Task<int>> command,
        CancellationToken cancellationToken
    ) =>
        GuardAsync(token => RunAsync(new Call((session, _, stop) => command(session, stop)), token), cancellationToken);

    /// <summary>Runs a command.</summary>
    public async Task<int> GuardAsync(Func<CancellationToken, Task<int>> command, CancellationToken cancellationToken)
    {
        try
        {
            var code = await EndAsync(command, cancellationToken);
            WriteAnswer();
            return code;
        }
        catch (IOException problem)
        {
            // What was asked for may be done; only the answer finds no room.
            Complain(
                $"The answer can't be written: {problem.Message.TrimEnd('.')}. Check what the command did before you repeat it."
            );
            return ExitCode.Refused;
        }
    }

    private Task<int> EndAsync(Func<CancellationToken, Task<int>> command, CancellationToken cancellationToken) =>
        FailureGuard.RunAsync(this, Connection, Facts, command, cancellationToken);

    /// <summary>Ends a command line that can't be run.</summary>
    public int Refuse(int code, string message)
    {
        Fail(code, message);
        WriteAnswer();
        return code;
    }

    /// <summary>Says why there is no answer, or not a whole one, in the form that was asked for. The message then ends with what to do next.</summary>
    public int Fail(int code, string message)
    {
        ShowWarnings();
        message = NextStep.Ensure(message, code, CommandPath.Of(parsed));
        if (IsJson)
            _answer.Fail(code, message);
        else
            Complain(message);
        return code;
    }

    private void Complain(string message)
    {
        try
        {
            Paragraph.Write(terminal.Error, terminal, new Cell("crux:"), message);
        }
        catch (IOException)
        {
            // Nobody can be told; the exit code says it.
        }
    }

    private void ShowWarnings()
    {
        if (IsJson)
            return;
        foreach (var warning in _answer.Warnings)
            Paragraph.Write(terminal.Out, terminal, new Cell("!", Tone.Warn), warning);
        _answer.Warnings.Clear();
    }

    private void WriteAnswer()
    {
        ShowWarnings();
        if (_answer.ToText() is { } text)
            terminal.Out.WriteLine(text);
        _answer = new();
    }

    private async Task<int> RunAsync(Call call, CancellationToken cancellationToken)
    {
        var horde = parsed.GetValue(options.Horde);
        using var session = new Session(Setup.Complete(Connection, call, horde, options.DefaultHorde), this);
        if (call.NeedsNode)
            await session.ConnectAsync(cancellationToken);

        return await session.RunAsync(() => call.RunAsync(session, this, cancellationToken), cancellationToken);
    }

    // The current context is not on the command line, so the reader of a terminal or a log must be told where a change goes.
    public async Task NoteConnectedAsync(NodeConnection node, CancellationToken cancellationToken)
    {
        if (_hasNamedFlock || options.ChosenContext is not { } context || Taught?.Has(Traits.OnlyReads) is true)
            return;
        _hasNamedFlock = true;
        var flock = await node.Operator.GetAuthorityAsync(new GetAuthorityRequest(), node.Within(cancellationToken));
        var horde = node.Horde.Length > 0 ? $", horde {node.Horde}" : "";
        Paragraph.Write(
            terminal.Error,
            terminal,
            new Cell($"Context {context.Name}:"),
            $"flock {flock.Bloc}/{flock.Flock} at {AskedHost ?? SocketPath}{horde}"
        );
    }

    // Who names a node on the command line means that node, except for a server that goes on running.
    private FlockContacts? FindContacts()
    {
        if (Host is null)
            return null;
        if (options.ChosenContext is { } context && !IsGiven(options.Host) && !IsGiven(options.NodeId))
            return new MemberStore(terminal).Open(context);
        return Taught?.Has(Traits.Serves) is true ? new([]) : null;
    }

    private bool IsGiven(Option option) => parsed.GetResult(option) is { Implicit: false };
}
