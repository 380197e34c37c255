using System.CommandLine;
using System.Text;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Ingress;
using Crux.Operations;
using Crux.Operations.Ingress;
using Crux.Operations.Lists;
using Crux.Operations.Services;
using Crux.Placement;

namespace Crux.Cli.Placement;

/// <summary><c>crux logs</c>: the output of the instances of a service or a list, wherever they run.</summary>
internal static class LogsCommand
{
    private const int DefaultTail = 100;

    public static Command Create(Terminal terminal, GlobalOptions options)
    {
        var name = new Argument<string>("SERVICE")
        {
            Description =
                "A service, or one instance as 'crux ps' shows it: web1, web1.0. Or a list, by its name or its Compose or khan file",
        };
        name.Arity = ArgumentArity.ZeroOrOne;
        var list = new ListOption();
        var access = new Option<bool>("--access")
        {
            Description = "Show the requests that the ingress has served instead; SERVICE is then optional",
        };
        var follow = new Option<bool>("--follow", "-f")
        {
            Description = "Go on with new output, and new instances, until Ctrl-C",
        };
        var tail = new Option<uint>("--tail")
        {
            Description =
                "How many earlier lines of each instance, or matches of --grep. With --since the default is all",
            HelpName = "N",
            DefaultValueFactory = _ => DefaultTail,
        };
        var node = new Option<string?>("--node") { Description = "Only this node", HelpName = "NODE" };
        var all = new Option<bool>("--all", "-a")
        {
            Description = "Also the instances that were stopped or replaced. --since and --until imply it",
        };
        var since = SinceOption.Create();
        var until = SinceOption.CreateUntil();
        var grep = new Option<string?>("--grep")
        {
            Description = "Only the lines that match this regular expression",
            HelpName = "PATTERN",
        };
        var times = new Option<bool>("--timestamps", "-t") { Description = "Show when each line was written" };
        var command = new TaughtCommand(
            "logs",
            "Shows the output of a service or of a whole list, from any node.",
            Traits.InHorde | Traits.OnlyReads
        )
        {
            Arguments = { name },
            Options = { follow, tail, list.Option, node, all, since, until, grep, times, access },
            Examples =
            [
                ("crux logs web1 -f", "of all its instances"),
                ("crux logs compose.yaml -f", "of a whole project"),
                ("crux logs web1.0 --tail 1000", "of one"),
                ("crux logs web1 --since 1h --grep '(?i)error'", "search"),
                ("crux logs web1 --since 2027-01-30T22:00 --until 2027-01-30T23:00", "also of replaced instances"),
            ],
        };
        // Also without --follow, Ctrl-C or a reader that leaves is no failure.
        command
            .Reads(terminal, options, values =>
                (Query: QueryOf(values), IsAccess: values.Get(access), WithTimes: values.Get(times))
            )
            .Streams<AccessEntry, AccessJson>(
                (session, request, tell, stop) => AccessLogs.ReadAsync(session, request.Query, tell, stop),
                AccessJson.Of,
                (screen, _, entry) => WriteAccess(screen, entry),
                isEndless: _ => true,
                when: request => request.IsAccess
            )
            .Streams<ServiceLine, LogLineJson>(
                (session, request, tell, stop) =>
                    ServiceLogs.ReadAsync(session, Resolve(session, request.Query), tell, stop),
                LogLineJson.Of,
                (screen, request, line) => Write(screen, line, request.WithTimes),
                isEndless: _ => true
            );
        return command;

        LogRequest QueryOf(Values values)
        {
            var (sinceUnixMs, untilUnixMs) = SinceOption.Read(values, since, until);
            if (untilUnixMs > 0 && (values.Get(follow) || values.Get(access)))
                throw Values.Misuse("--until goes with neither --follow nor --access");
            var (named, isList) = list.Read(values, values.GetNonEmpty(name));
            if (named is null && !values.Get(access))
                throw Values.Misuse("Name a service or a list; 'crux ps' lists them");
            if (isList && values.Get(access))
                throw Values.Misuse("--access takes one service, and no --list");
            var (service, index) = isList ? (named!, null) : InstanceChoice.Split(named ?? "");
            var request = new LogRequest
            {
                Service = service,
                IsList = isList,
                Node = values.Get(node) ?? "",
                TailLines =
                    sinceUnixMs > 0 && !values.Has(tail) ? int.MaxValue : (int)Math.Min(values.Get(tail), int.MaxValue),
                Follow = values.Get(follow),
                IncludeStopped = values.Get(all),
                SinceUnixMs = sinceUnixMs,
                UntilUnixMs = untilUnixMs,
                Grep = values.Get(grep) ?? "",
            };
            if (index is not null)
                request.Index = index.Value;
            return request;
        }
    }

    private static LogRequest Resolve(Session session, LogRequest query) =>
        ListFileNames.Find(session, query.Service) is { } list ? new(query) { Service = list, IsList = true } : query;

    // Clients choose the text, so it is never written as it is.
    private static void WriteAccess(Terminal terminal, AccessEntry entry) =>
        terminal.Out.WriteLine(
            $"{new Cell($"{Words.At(entry.UnixMs)} {entry.Node} |", Tone.Faint).For(terminal)} {new Cell(AccessLogs.TextOf(entry)).Text}"
        );

    private static void Write(Terminal terminal, ServiceLine written, bool withTimes)
    {
        var (name, line) = written;
        var origin = new Cell(
            $"{(withTimes ? $"{written.At ?? "-"} " : "")}{name}.{line.Index} {line.Node} |",
            Tone.Faint
        );
        if (terminal.Width is not null || line.Bytes is null)
        {
            terminal.Out.WriteLine(
                $"{origin.For(terminal)} {(terminal.Width is null ? line.Text : Words.Printable(line.Text))}"
            );
            return;
        }
        terminal.Out.Flush();
        using var output = terminal.OpenOutput();
        output.Write([.. Encoding.UTF8.GetBytes(origin.For(terminal)), (byte)' ', .. line.Bytes, (byte)'\n']);
    }
}
