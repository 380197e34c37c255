using System.CommandLine;
using Crux.Cli.Contexts;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Operations;

namespace Crux.Cli.Commands;

/// <summary><c>crux context</c>: names for the ways to several flocks. None of its commands asks a node.</summary>
internal sealed class ContextCommand(Terminal terminal, GlobalOptions options)
{
    private readonly ContextStore _store = new(terminal);
    private readonly MemberStore _members = new(terminal);

    public static Command Create(Terminal terminal, GlobalOptions options)
    {
        var verbs = new ContextCommand(terminal, options);
        return new TaughtCommand("context", "Keeps the address and key of each of your flocks under a name.")
        {
            Subcommands =
            {
                verbs.CreateAdd(),
                verbs.CreateUse(),
                verbs.CreateList(),
                verbs.CreateShow(),
                verbs.CreateRemove(),
            },
        };
    }

    private TaughtCommand CreateAdd()
    {
        var name = new Argument<string>("NAME") { Description = "Such as prod" };
        var replace = new Option<bool>("--replace") { Description = "Also if a context has that name" };
        var command = new TaughtCommand(
            "add",
            "Stores --host or --socket, --node-id, --horde and the path of --operator-key under a name."
        )
        {
            Arguments = { name },
            Options = { replace },
            Examples =
            [
                (
                    "crux context add prod --host 10.0.0.1 --node-id ID --operator-key prod.operator",
                    "'crux status' there shows the ID"
                ),
            ],
        };
        return Acting(command, async (run, stop) =>
        {
            var context = Describe(run, run.Parsed.GetValue(name)!);
            var list = await _store.ChangeAsync(
                stored =>
                    run.Parsed.GetValue(replace) || stored.Find(context.Name) is null
                        ? stored.With(context)
                        : throw new Failure(
                            ExitCode.Refused,
                            $"The context '{context.Name}' exists. Choose another name, or add --replace."
                        ),
                stop
            );
            _members.Forget(context.Name);
            var next =
                list.Current == context.Name ? "" : $" 'crux context use {context.Name}' makes it the current one.";
            Say(run, list, $"Stored the context {context.Name}: {WayOf(context)}.{next}");
        });
    }

    private TaughtCommand CreateUse()
    {
        var name = new Argument<string?>("CONTEXT") { Arity = ArgumentArity.ZeroOrOne };
        var none = new Option<bool>("--none")
        {
            Description = "Have no current context, so that commands ask this machine's node",
        };
        var command = new TaughtCommand(
            "use",
            "Chooses the context for commands that name no flock, in all your shells."
        )
        {
            Arguments = { name },
            Options = { none },
            Examples = [("crux context use prod", "from now on")],
        };
        return Acting(command, async (run, stop) =>
        {
            var chosen = run.Parsed.GetValue(name);
            if (chosen is null != run.Parsed.GetValue(none))
                throw new Failure(ExitCode.Usage, "Give either a name from 'crux context list' or --none.");
            var list = await _store.ChangeAsync(
                stored => stored with { Current = chosen is null ? null : stored.Get(chosen).Name },
                stop
            );
            Say(
                run,
                list,
                chosen is null
                    ? "No context is current."
                    : $"The current context is {chosen}: {WayOf(list.Get(chosen))}."
            );
            WarnIfSetAside(run, list);
        });
    }

    private TaughtCommand CreateList() =>
        Acting(new("list", "Lists the contexts, and marks the current one with *."), (run, _) =>
        {
            var list = _store.Read();
            run.Answer(
                () => new ContextListingJson(list.Current, list.Contexts),
                screen => WriteTable(screen, list.Contexts, list.Current)
            );
            WarnIfSetAside(run, list);
            return Task.CompletedTask;
        });

    private TaughtCommand CreateShow()
    {
        var name = new Argument<string?>("CONTEXT")
        {
            Description = "Default: the one that a command would use here",
            Arity = ArgumentArity.ZeroOrOne,
        };
        return Acting(new("show", "Shows one context. Exit code 1 if none is in use.") { name }, (run, _) =>
        {
            var list = _store.Read();
            var named = run.Parsed.GetValue(name) ?? run.Parsed.GetValue(options.Context);
            if (named is null && list.Current is not null && options.OverrideOfContext(run.Parsed) is { } other)
                throw new Failure(
                    ExitCode.No,
                    $"No context is in use: {other} is set. Unset it to use {list.Current}."
                );
            var context = list.Get(
                named
                    ?? list.Current
                    ?? throw new Failure(ExitCode.No, "No context is current. Choose one with 'crux context use'.")
            );
            run.Answer(
                () => new ContextShownJson(context, context.Name == list.Current),
                screen => WriteTable(screen, [context], list.Current)
            );
            return Task.CompletedTask;
        });
    }

    private TaughtCommand CreateRemove()
    {
        var name = new Argument<string>("CONTEXT");
        return Acting(new("remove", "Removes a context. Its key stays.") { name }, async (run, stop) =>
        {
            var removed = run.Parsed.GetValue(name)!;
            var list = await _store.ChangeAsync(stored => stored.Without(stored.Get(removed).Name), stop);
            _members.Forget(removed);
            Say(run, list, $"Removed the context {removed}.{(list.Current is null ? " No context is current." : "")}");
        });
    }

    private TaughtCommand Acting(TaughtCommand command, Func<CommandRun, CancellationToken, Task> action)
    {
        command.SetAction(
            (parsed, token) =>
            {
                var run = new CommandRun(terminal, options, parsed);
                return run.GuardAsync(
                    async stop =>
                    {
                        await action(run, stop);
                        return ExitCode.Ok;
                    },
                    token
                );
            }
        );
        return command;
    }

    // It takes what a command would use without a context, and checks that as a command would.
    private NamedContext Describe(CommandRun run, string name)
    {
        if (!NameRules.Holds(name))
            throw new Failure(ExitCode.Usage, $"'{name}' can't be the name of a context. Use {NameRules.InWords}.");
        var keyPath = run.Parsed.GetValue(options.OperatorKey) is { Length: > 0 } path ? Path.GetFullPath(path) : null;
        var nodeId = run.Host is null ? null : run.Parsed.GetValue(options.NodeId);
        if (run.Host is { } host)
            new RemoteNode(host, keyPath, nodeId, run.Timeout).Dispose();
        else if (keyPath is not null)
            OperatorOrders.Read(keyPath).Dispose();
        if (run.Host is null && run.SocketPath.Length == 0)
            throw new Failure(ExitCode.Usage, "--socket is empty. Give it a path.");
        var horde = HordeChoice.Of(
            "context add",
            isInHorde: true,
            run.Parsed.GetValue(options.Horde),
            options.DefaultHorde
        );
        return new(
            name,
            run.Host,
            run.Host is null ? Path.GetFullPath(run.SocketPath) : null,
            keyPath,
            nodeId,
            horde.Length > 0 ? horde : null
        );
    }

    private void WarnIfSetAside(CommandRun run, ContextList list)
    {
        if (list.Current is not null && options.OverrideOfContext(run.Parsed) is { } other)
            run.Warn(
                $"{other} is set, so commands here don't use the current context. Unset it, or give them --context {list.Current}."
            );
    }

    private static string WayOf(NamedContext context) =>
        $"{context.Host ?? context.Socket}{(context.Horde is null ? "" : $", horde {context.Horde}")}";

    private static void Say(CommandRun run, ContextList list, string text) =>
        run.Answer(
            () => new ContextListingJson(list.Current, list.Contexts),
            screen => screen.Out.WriteLine(new Cell(text).Text)
        );

    private static void WriteTable(Terminal screen, List<NamedContext> contexts, string? current)
    {
        if (contexts.Count == 0)
        {
            screen.Out.WriteLine("There is no context. See 'crux context add --help'.");
            return;
        }
        var table = new TextTable("CONTEXT", "NODE", "HORDE", "KEY");
        foreach (var it in contexts)
        {
            var name = it.Name == current ? new Cell($"{it.Name} *", Tone.Strong) : new Cell(it.Name);
            table.Add(name, it.Host ?? it.Socket!, it.Horde ?? "-", it.OperatorKey ?? "-");
        }
        table.Write(screen);
    }
}
