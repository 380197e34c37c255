using Crux.Khan.Model;

namespace Crux.Khan.Syntax;

/// <summary>Reads one <c>{ … }</c> block.</summary>
/// <param name="head">What the statement's first line has said.</param>
public sealed class BlockParser(TokenReader tokens, ProgramSettings head)
{
    private const int MaxVariables = 1_000;
    private const long MinDiskBytes = 1 << 20;
    private const string RestartUnhealthy = "restart unhealthy";
    private const string EnvoyExample = "envoy dbenvoy1 sets primary, peers";
    private const string ExecExample = "exec \"/usr/bin/python3\" \"-m\" \"http.server\" \"${port.http}\"";

    public static readonly string[] Settings =
    [
        "exec",
        "entrypoint",
        "args",
        "image",
        "port",
        "check",
        "env",
        "volume",
        "file",
        "files",
        "on",
        "uses",
        "join",
        "cpu",
        "memory",
        "reserve",
        "disk",
        "restart",
        "retry",
        "stop",
        "exclusive",
        "update",
        "deadline",
        "watch",
        "follow",
        "envoy",
        "network",
        "drain",
        "stop-first",
        "start-first",
        "processes",
        "ulimit",
        "route",
        "snapshot",
        "before",
        "rerun",
        "logs",
        "scale",
        "sleep",
        .. ContainerParser.Settings,
        .. HostParser.Settings,
    ];

    private static readonly string[] CheckKinds = ["http", "tcp", "grpc", "exec"];

    private readonly ValueParser _values = new(tokens);
    private readonly ResourceParser _resources = new(tokens);
    private readonly NetworkParser _network = new(tokens);
    private readonly ContainerParser _container = new(tokens);
    private readonly LimitParser _limits = new(tokens);
    private readonly LoadParser _load = new(tokens);
    private readonly HashSet<string> _seen = [];
    private ProgramSettings _program = head;

    /// <param name="isChecked">False skips the block of a statement that was refused as a whole.</param>
    public ProgramSettings Read(bool isChecked)
    {
        var open = tokens.Take();
        if (!isChecked && tokens.Errors.Count == 0)
            tokens.Report(
                open,
                "Only a 'run' statement has a block.",
                "Remove the block, or put a 'run' line before it."
            );
        for (tokens.SkipLineEnds(); !tokens.TryTake("}"); tokens.SkipLineEnds())
        {
            if (
                tokens.IsDone
                || tokens.Next.Is("run")
                || tokens.Next.Is("let")
                || tokens.Next.Is("once")
                || tokens.Next.Is("every")
            )
            {
                tokens.Report(open, "This block is not closed.", "Add a line with } after its last setting.");
                break;
            }
            var isRoute = tokens.Next.Is("route");
            if (isChecked && (tokens.ReadLine(Setting) || !tokens.Next.Is("{")))
                continue;
            if (isChecked && isRoute)
                new RouteParser(tokens, _values).SkipBlock();
            else
                tokens.Take();
        }
        foreach (var use in _values.PortUses.Where(use => !_network.PortNames.Contains(use.Text)))
        {
            var meant = Spelling.Closest(use.Text, _network.PortNames);
            tokens.Report(
                use,
                $"The block declares no port {use.Quoted}.",
                meant is null ? $"Add a line: port {use.Text}" : $"Did you mean '{meant}'?"
            );
        }
        foreach (var use in _values.VolumeUses.Where(use => _program.AllVolumes.All(volume => volume.Name != use.Text)))
            tokens.Report(use, $"The block declares no volume {use.Quoted}.", $"Add a line: volume {use.Text}");
        _program = _network.WithImpliedNetwork(_program);
        _network.Check(_program, _values.PortUses);
        _limits.Check(_program);
        _container.Check(_program);
        _load.Check(_program.Load);
        new RouteParser(tokens, _values).Check(_program);
        new SnapshotParser(tokens, _values).Check(_program, open);
        return _program;
    }

    private void Setting()
    {
        var word = tokens.Next;
        if (_program.IsJob && (word.Is("restart") || word.Is("update") || word.Is("watch") || word.Is("envoy")))
            throw new SyntaxException(
                word,
                $"A job has no {word.Quoted} setting.",
                "Remove it. 'retry 3' starts a failed job again, and each run uses the newest statement."
            );
        if (!_program.IsJob && word.Is("retry"))
            throw new SyntaxException(
                word,
                "Only a job has 'retry'.",
                "Use 'restart on-failure', or start the statement with 'once'."
            );
        if (word.Is("copies"))
            throw new SyntaxException(
                word,
                "'copies' belongs to a volume.",
                "Put it on the volume's line: volume data copies 2 size 50GiB. For more instances, write a count such as x2."
            );
        var setting = Array.Find(Settings, word.Is)
            ?? throw tokens.Unexpected($"a setting ({string.Join(", ", Settings)}) or '}}'", "memory 128MiB", Settings);
        if (_program.Beside is not null && SidecarChecker.FindRefusal(setting) is { } advice)
            throw new SyntaxException(word, $"A sidecar has no {word.Quoted} setting.", advice);
        tokens.Take();
        if (setting == "restart" && tokens.TryTake("unhealthy"))
            setting = RestartUnhealthy;
        if (
            !_seen.Add(setting)
            && !ContainerParser.Repeatable.Contains(setting)
            && setting
                is not (
                    "port"
                    or "env"
                    or "volume"
                    or "file"
                    or "files"
                    or "uses"
                    or "join"
                    or "route"
                    or "host"
                    or "scale"
                    or "reserve"
                )
        )
            throw new SyntaxException(word, $"The block already has '{setting}'.", "Remove one of the two lines.");
        _program = setting switch
        {
            "exec" or "entrypoint" when _program.Executable is not null => throw new SyntaxException(
                word,
                "Both 'exec' and 'entrypoint' name a program.",
                "Remove one of the two lines."
            ),
            "exec" => WithArguments(word, _program with { Executable = Executable() }),
            "entrypoint" => Entrypoint(),
            "args" => WithArguments(word, _program),
            "port" => _network.Port(_program),
            "network" => _network.Network(_program),
            "route" => new RouteParser(tokens, _values).Read(_program),
            _ when HostParser.Settings.Contains(setting) => _network.Host(word, setting, _program),
            "rerun" => Rerun(word),
            "scale" => _program with { Load = _load.ReadScale(word, _program.Load) },
            "sleep" => _program with { Load = _load.ReadSleep(_program.Load) },
            "logs" => new LogsParser(tokens, _values).Read(_program),
            "snapshot" => new SnapshotParser(tokens, _values).ReadRule(_program),
            "before" => new SnapshotParser(tokens, _values).ReadCommand(_program),
            "drain" => _network.Drain(_program),
            "ulimit" => new UlimitParser(tokens).Read(_program),
            "mount" when tokens.Next.Kind == TokenKind.Word => _resources.Mount(_program),
            _ when _container.Reads(setting) => _container.Read(word, _program),
            "check" => _program with { Check = Check() },
            "env" => _program with { Environment = [.. _program.Environment, Variable()] },
            "cpu" => _program with { CpuMillis = _limits.Cpu() },
            "memory" => _program with { MemoryBytes = _limits.Memory() },
            "reserve" => _limits.Reserve(_program),
            "disk" => _program with { DiskBytes = Disk() },
            RestartUnhealthy => _program with { RestartUnhealthyAfter = UnhealthyTime() },
            "watch" => _program with { Update = _program.Update with { Watch = WatchTime() } },
            "restart" => new RestartParser(tokens, _values).ReadRule(_program),
            "processes" => _program with
            {
                MaxProcesses = _values.Whole(
                    1,
                    ProgramSettings.MostProcesses,
                    "a number of processes",
                    "processes 100"
                ),
            },
            "stop" when tokens.TryTake("signal") => _program with
            {
                StopSignal = _resources.Signal("stop signal INT within 30s"),
                StopWithin = tokens.Next.Is("within") ? StopWithin() : default,
            },
            "stop" => _program with { StopWithin = StopWithin() },
            "stop-first" or "start-first" when _program.IsStopFirst || _program.IsStartFirst =>
                throw new SyntaxException(
                    word,
                    "The block has both 'stop-first' and 'start-first'.",
                    "Remove one of the two lines."
                ),
            "stop-first" => _program with { IsStopFirst = true },
            "start-first" => _program with { IsStartFirst = true },
            "update" => _program with { Update = _program.Update with { Steps = new UpdateParser(tokens).Read() } },
            "image" => _program with { Image = _resources.Image() },
            "volume" => _resources.Volume(_program),
            "file" => _program with { Files = [.. _program.Files, _resources.File(_program, _values)] },
            "files" => _resources.Folder(_program),
            "on" => _program with { ChangeSignal = _resources.OnChange() },
            "uses" => _network.Use(_program),
            "join" => _network.Join(word, _program),
            "retry" => new RestartParser(tokens, _values).ReadRetries(_program),
            "deadline" when _program.IsJob => _program with
            {
                RunLimit = _values.Duration(TimeSpan.FromSeconds(1), TimeSpan.FromDays(30), "from 1s to 30d"),
            },
            "deadline" => _program with
            {
                Update = _program.Update with
                {
                    Deadline = _values.Duration(TimeSpan.FromSeconds(1), TimeSpan.FromDays(1), "from 1s to 1d"),
                },
            },
            "follow" => _program with { Update = _program.Update with { Follows = true } },
            "envoy" => _program with { Envoy = _values.ServiceName(EnvoyExample).Api, EnvoyKeys = EnvoyKeys() },
            _ => _program with { IsExclusive = true },
        };
        if (!tokens.AtLineEnd && !tokens.Next.Is("}"))
            throw new SyntaxException(
                tokens.Next,
                $"Expected the end of the line, found {tokens.Next.Quoted}.",
                "Put each setting on its own line, with no semicolon or comma."
            );
    }

    private ProgramSettings WithArguments(Token word, ProgramSettings program)
    {
        var arguments = _values.Templates(ExecExample);
        if (arguments.Count > 0 && program.Arguments.Count > 0)
            throw new SyntaxException(
                word,
                "Both 'exec' and 'args' give arguments.",
                "Put them all on one of the two lines."
            );
        return arguments.Count > 0 ? program with { Arguments = arguments } : program;
    }

    private ProgramSettings Entrypoint() =>
        _program with
        {
            Executable = Executable(),
            EntrypointArguments = _values.Templates(ExecExample),
        };

    private string Executable()
    {
        var token = tokens.Next;
        var path = _values.PlainString("the program's path in quotes", ExecExample);
        if (path.Length == 0 || (path[0] != '/' && path.Split('/').Contains("..")))
            throw new SyntaxException(
                token,
                $"{token.Quoted} can't be a program.",
                "Write an absolute path, or a path inside what was published."
            );
        if (path.Contains(" -", StringComparison.Ordinal))
            throw new SyntaxException(
                token,
                "No shell splits this string, so all of it would be taken as the program's path.",
                $"Quote each argument by itself: {ExecExample}"
            );
        return path;
    }

    private HealthCheck Check()
    {
        const string Example = "check http \"/\" on http every 5s";
        var kind = Array.Find(CheckKinds, tokens.TryTake)
            ?? throw tokens.Unexpected(
                "'http', 'tcp', 'grpc', 'exec', 'image' or 'none'",
                Example,
                [.. CheckKinds, "image", "none"]
            );
        var check = new HealthCheck(kind, "", "", [], TimeSpan.Zero);
        if (kind == "exec")
        {
            const string CommandExample = "check exec \"./ok.sh\"";
            check = check with
            {
                Command =
                [
                    _values.Template("a program in quotes", CommandExample),
                    .. _values.Templates(CommandExample),
                ],
            };
        }
        else
        {
            var pathToken = tokens.Next;
            var path =
                kind != "http" ? ""
                : tokens.Next.Is("on") ? "/"
                : _values.PlainString("a path in quotes", Example);
            if (kind == "http" && (path is not ['/', ..] || path.Any(c => c is <= ' ' or > '~')))
                throw new SyntaxException(
                    pathToken,
                    $"{pathToken.Quoted} is not the path of a URL.",
                    "Start it with /, and percent-encode spaces and characters outside ASCII."
                );
            tokens.Expect("on", Example);
            _values.PortUses.Add(tokens.Expect(TokenKind.Word, "the name of a port", Example));
            check = check with { Path = path, Port = _values.PortUses[^1].Text };
        }
        var timing = new CheckTimingParser(tokens).Read();
        return check with
        {
            Period = timing.Period,
            Timeout = timing.Timeout,
            Failures = timing.Failures,
            StartPeriod = timing.StartPeriod,
        };
    }

    private ProgramSettings Rerun(Token word)
    {
        if (!_program.IsJob)
            throw new SyntaxException(
                word,
                "Only a job has 'rerun'.",
                "Remove it, or start the statement with 'once'."
            );
        tokens.Expect("on", "rerun on change");
        tokens.Expect("change", "rerun on change");
        return _program with { RerunsOnChange = true };
    }

    private (string, TemplateText) Variable()
    {
        const string Example = "env MODE = \"production\"";
        var name = tokens.Expect(TokenKind.Word, "the name of a variable", Example);
        if (_program.Environment.Any(variable => variable.Name == name.Text))
            throw new SyntaxException(name, $"The block already sets {name.Quoted}.", "Remove one of the two lines.");
        if (_program.Environment.Count == MaxVariables)
            throw new SyntaxException(
                name,
                $"A service has at most {MaxVariables} environment variables.",
                "Remove some."
            );
        tokens.Expect("=", Example);
        return (
            name.Text,
            tokens.Next.Kind == TokenKind.Number
                ? new TemplateText([(tokens.Take().Text, false)])
                : _values.Template("a value in quotes", Example, mayBeSecret: true)
        );
    }

    private List<string> EnvoyKeys()
    {
        var keys = new List<string>();
        while (tokens.TryTake(keys.Count == 0 ? "sets" : ","))
            keys.Add(tokens.Expect(TokenKind.Word, "a key of the manifest", EnvoyExample).Text);
        return keys;
    }

    private long Disk()
    {
        var number = tokens.Next;
        var bytes = _values.Size();
        return bytes >= MinDiskBytes
            ? bytes
            : throw new SyntaxException(number, "That reserves next to nothing.", "Write at least 1MiB.");
    }

    private TimeSpan UnhealthyTime()
    {
        tokens.Expect("for", "restart unhealthy for 30s");
        return _values.Duration(TimeSpan.FromSeconds(1), TimeSpan.FromDays(1), "from 1s to 1d");
    }

    private TimeSpan WatchTime() => _values.Duration(TimeSpan.Zero, TimeSpan.FromDays(1), "from 0s to 1d");

    private TimeSpan StopWithin()
    {
        tokens.Expect("within", "stop within 30s");
        return _values.Duration(TimeSpan.FromMilliseconds(1), TimeSpan.FromHours(1), "from 1ms to 1h");
    }
}
