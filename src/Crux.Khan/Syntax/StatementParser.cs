using Crux.Khan.Model;

namespace Crux.Khan.Syntax;

/// <summary>Reads <c>let</c>, <c>run</c>, <c>once</c> and <c>every</c> statements. After an error it goes on with the next line.</summary>
internal sealed class StatementParser(TokenReader tokens, NamedSets names)
{
    private const string RunExample = "run web1 x2 where cores >= 4 apart rack";
    private const int DefaultWeight = 50,
        MaxWeight = 100;

    private static readonly string[] Clauses =
    [
        "on",
        "where",
        "apart",
        "prefer",
        "near",
        "after",
        "min",
        "max",
        "beside",
    ];

    /// <summary>The words with which a statement starts.</summary>
    public static readonly string[] Words = ["run", "once", "every", "let", "ingress", "volume"];

    private readonly ValueParser _values = new(tokens);
    private readonly ExpressionParser _expressions = new(tokens, names);

    /// <summary>See <see cref="KhanList.Read"/>.</summary>
    public HashSet<string> Confined { get; init; } = [];

    public IngressParser Ingress => field ??= new(tokens, _expressions);

    public VolumeParser Volumes { get; } = new(tokens);

    /// <summary>The <c>run</c> statements whose first line could be read, each with the token of its name.</summary>
    public List<(Token Name, Service Service)> ReadAll()
    {
        var services = new List<(Token, Service)>();
        for (tokens.SkipLineEnds(); !tokens.IsDone; tokens.SkipLineEnds())
        {
            if (tokens.Next.Is("ingress"))
            {
                Ingress.Read();
                continue;
            }
            if (tokens.Next.Is("volume"))
            {
                Volumes.Read();
                continue;
            }
            var (start, first) = (tokens.Position, tokens.Next);
            Service? service = null;
            tokens.ReadLine(() => service = Statement());
            tokens.SkipLineEnds();
            var program = new ProgramSettings
            {
                IsJob = first.Is("once") || first.Is("every"),
                Beside = service?.Program.Beside,
            };
            // A sidecar stays in the network of its main service.
            if (service is not null && Confined.Contains(HordeNames.LocalOf(service.Name)))
                program = program with
                {
                    Network = new() { IsConfined = true, IsPrivate = program.Beside is null },
                };
            if (tokens.Next.Is("{"))
                program = new BlockParser(tokens, program).Read(isChecked: first.Is("run") || program.IsJob);
            else if (tokens.Position == start || (tokens.Next.Is("}") && tokens.Next.Line == first.Line))
                tokens.Take();
            if (service is not null)
                services.Add(
                    (
                        new Token(
                            TokenKind.Word,
                            service.Instance?.ToString() ?? service.Name,
                            service.Line,
                            service.Column
                        ),
                        service with
                        {
                            Program = program,
                            Lines = tokens.LinesSince(start),
                        }
                    )
                );
        }
        return services.ConvertAll(it => (it.Item1, Volumes.Connect(it.Item1, it.Item2)));
    }

    private Service? Statement()
    {
        if (tokens.TryTake("run") || tokens.TryTake("once"))
            return Run();
        if (tokens.TryTake("every"))
            return Every();
        if (BlockParser.Settings.Any(tokens.Next.Is) && (!tokens.Next.Is("on") || tokens.AfterNext.Is("change")))
            throw new SyntaxException(
                tokens.Next,
                $"{tokens.Next.Quoted} belongs in the block of a 'run' statement.",
                "End that statement's line with {, and close the block with }."
            );
        if (Clauses.Any(tokens.Next.Is))
            throw new SyntaxException(
                tokens.Next,
                $"{tokens.Next.Quoted} can't start a line.",
                "Move it to the end of its 'run' line."
            );
        if (!tokens.TryTake("let"))
            throw tokens.Unexpected("'run', 'once', 'every' or 'let'", RunExample, Words);
        Let();
        return null;
    }

    private void Let()
    {
        const string Example = "let edge = label(edge) and cores >= 4";
        var start = tokens.Position - 1;
        var name = tokens.Expect(TokenKind.Word, "a name for the set", Example);
        if (ExpressionParser.Reserved.Any(name.Is))
            throw new SyntaxException(name, $"{name.Quoted} is a keyword.", "Choose another name for the set.");
        if (!names.Definitions.TryAdd(name.Text, (name, null)))
            throw new SyntaxException(
                name,
                $"The set {name.Quoted} is already defined on line {names.Definitions[name.Text].Name.Line}.",
                "Rename or remove one of them."
            );
        tokens.Expect("=", Example);
        var set = _expressions.Set();
        if (!tokens.AtLineEnd)
            throw tokens.Unexpected("'and', 'or' or the end of the line", Example, "and", "or");
        names.Definitions[name.Text] = (name, set);
        names.Lines[name.Text] = string.Join('\n', tokens.LinesSince(start));
    }

    private Service Every()
    {
        const string Example = "every \"0 2 * * *\" in \"Europe/Berlin\" run backup1";
        var (token, schedule) = (tokens.Next, new Schedule(_values.PlainString("a schedule in quotes", Example)));
        if (schedule.FindProblem() is { } problem)
            throw new SyntaxException(
                token,
                $"This schedule is not valid. {problem}",
                "Write minute, hour, day, month and weekday, such as \"0 2 * * *\" or \"*/15 * * * MON-FRI\"."
            );
        if (tokens.TryTake("in"))
            schedule = schedule with { Zone = _values.PlainString("a time zone in quotes", Example) };
        tokens.Expect("run", Example);
        return Run() with { Schedule = schedule };
    }

    private Service Run()
    {
        var name = tokens.Next;
        var (api, instance) = _values.ServiceName(RunExample);
        var service = new Service
        {
            Name = api,
            Instance = instance,
            Line = name.Line,
            Column = name.Column,
        };
        var seen = new HashSet<string>();
        var repeated = new RepeatedClauses([], [], [], [], []);
        while (!tokens.AtLineEnd && !tokens.Next.Is("{"))
        {
            var word = tokens.Next;
            var clause = IsCount(word)
                ? "x"
                : Array.Find(Clauses, word.Is)
                    ?? throw tokens.Unexpected(
                        "a count, a clause such as 'where', or '{'",
                        RunExample,
                        [.. Clauses, "and", "or"]
                    );
            if (!seen.Add(clause) && clause is "x" or "on" or "min" or "max" or "beside")
                throw new SyntaxException(
                    word,
                    $"The statement already has {(clause == "x" ? "a count" : word.Quoted)}.",
                    "Remove one of them."
                );
            if (seen.Contains("on") && seen.Overlaps(["x", "min", "max"]))
                throw new SyntaxException(
                    word,
                    "'on' runs one instance on each node of its set, so it takes no count.",
                    "For a count among certain nodes, write: x2 where SET"
                );
            if (seen.Contains("beside") && seen.Any(other => other is not ("beside" or "after")))
                throw new SyntaxException(
                    word,
                    "A sidecar runs wherever its main service does.",
                    "Put counts and rules for nodes on that service."
                );
            service = Clause(service, clause, repeated);
            if (service.Min > service.Max)
                throw new SyntaxException(word, "'min' is larger than 'max'.", "Swap them, or remove one.");
        }
        return service with
        {
            Where = repeated.Where,
            Apart = [.. repeated.Apart.Distinct()],
            ApartFrom = [.. repeated.ApartFrom.Distinct()],
            After = repeated.After,
            Preferences = repeated.Preferences,
        };
    }

    private Service Clause(Service service, string clause, RepeatedClauses repeated)
    {
        // 'near' alone is short for 'prefer near'.
        var word = clause == "near" ? tokens.Next : tokens.Take();
        return clause switch
        {
            "x" => service with { Count = CountAfter(word) },
            "min" => service with { Min = _values.Whole(0, KhanList.MaxCount, "a count", "x10% min 2") },
            "max" => service with { Max = _values.Whole(0, KhanList.MaxCount, "a count", "x10% max 20") },
            "on" => service with { On = _expressions.Set() },
            "beside" => service with
            {
                Program = new() { Beside = _values.ServiceName("run shipper1 beside db1").Api },
            },
            "where" => Collect(repeated.Where, Conjuncts(_expressions.Set())),
            "apart" when TryTakeFrom() => Collect(repeated.ApartFrom, Several(() => OtherService(service))),
            "apart" => Collect(repeated.Apart, Several(() => _expressions.Attribute("apart rack"))),
            "after" => Collect(repeated.After, Several(Prerequisite)),
            _ => Collect(repeated.Preferences, Several(Preference)),
        };

        Service Collect<T>(List<T> earlier, IEnumerable<T> more)
        {
            earlier.AddRange(more);
            return service;
        }
    }

    // Without a name after it, 'from' is an attribute, as in the lists of earlier releases.
    private bool TryTakeFrom() =>
        tokens.AfterNext.Kind is TokenKind.Word or TokenKind.Number
        && !Clauses.Any(tokens.AfterNext.Is)
        && tokens.TryTake("from");

    private string OtherService(Service service)
    {
        var name = tokens.Next;
        var other = _values.ServiceName("apart from etcd2, etcd3").Api;
        return other != service.Name
            ? other
            : throw new SyntaxException(
                name,
                $"{name.Quoted} can't run apart from itself.",
                "To give each of its instances a node of its own, write: apart node"
            );
    }

    // Apart, so that 'crux why' can tell how many nodes each one removed.
    private static IEnumerable<NodeSet> Conjuncts(NodeSet set) => set is NodeSet.Intersection all ? all.Sets : [set];

    public static bool IsCount(Token word) =>
        word.Kind == TokenKind.Word && word.Text is ['x' or 'X'] or ['x' or 'X', (>= '0' and <= '9') or '-', ..];

    private Count CountAfter(Token x)
    {
        if (x.Text.Length == 1 && tokens.TryTake("("))
        {
            var sum = _expressions.Sum();
            tokens.Expect(")", "x(size(edge) - 1)");
            return sum;
        }
        var number =
            x.Text.Length > 1
                ? x with
                {
                    Text = x.Text[1..],
                    Column = x.Column + 1,
                }
                : tokens.Expect(TokenKind.Number, "a count", "x3, x10% or x(size(edge) - 1)");
        return tokens.TryTake("%")
            ? new Count.Percent(ValueParser.Whole(number, 0, 1_000, "a percentage"))
            : new Count.Number(ValueParser.Whole(number, 0, KhanList.MaxCount, "a count"));
    }

    private Preference Preference()
    {
        const string Example = "prefer disk == \"nvme\" (50), near cache1 (20)";
        var preference = tokens.TryTake("near")
            ? new Preference(null, _values.ServiceName(Example).Api, DefaultWeight)
            : new Preference(_expressions.Set(), null, DefaultWeight);
        if (!tokens.TryTake("("))
            return preference;
        var weight = (tokens.TryTake("-") ? -1 : 1) * _values.Whole(1, MaxWeight, "a weight", Example);
        tokens.Expect(")", Example);
        return preference with { Weight = weight };
    }

    private Prerequisite Prerequisite()
    {
        var prerequisite = Awaited();
        if (!tokens.TryTake("at"))
            return prerequisite;
        tokens.Expect("most", "after db3 at most 30s");
        return prerequisite with { Limit = _values.Duration(TimeSpan.Zero, TimeSpan.FromDays(1), "from 0s to 1d") };
    }

    private Prerequisite Awaited()
    {
        const string Example = "after 2 of db3, 50% of cache1";
        if (tokens.Next.Kind != TokenKind.Number)
            return new Prerequisite(_values.ServiceName(Example).Api, 1, IsPercent: false);
        var number = tokens.Take();
        var isPercent = tokens.TryTake("%");
        var amount = isPercent
            ? ValueParser.Whole(number, 1, 100, "a percentage")
            : ValueParser.Whole(number, 1, KhanList.MaxCount, "a count");
        tokens.Expect("of", Example);
        return new Prerequisite(_values.ServiceName(Example).Api, amount, isPercent);
    }

    private List<T> Several<T>(Func<T> read)
    {
        List<T> items = [read()];
        while (tokens.TryTake(","))
            items.Add(read());
        return items;
    }

    /// <summary>What the clauses say that a line may have any number of times. Copying the service for each would cost their square.</summary>
    private sealed record RepeatedClauses(
        List<NodeSet> Where,
        List<string> Apart,
        List<string> ApartFrom,
        List<Prerequisite> After,
        List<Preference> Preferences
    );
}
