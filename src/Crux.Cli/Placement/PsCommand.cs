using System.CommandLine;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Operations;
using Crux.Operations.Lists;
using Crux.Operations.Services;
using Crux.Scheduling;

namespace Crux.Cli.Placement;

/// <summary><c>crux ps</c>: the instances that Crux runs.</summary>
internal static class PsCommand
{
    public static Command Create(Terminal terminal, GlobalOptions options)
    {
        var service = new Argument<string?>("SERVICE")
        {
            Description = "Only this service or instance; or a list, by its name or its Compose or khan file",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var list = new ListOption();
        var node = new Option<string?>("--node") { Description = "Only this node", HelpName = "NODE" };
        var all = new Option<bool>("--all", "-a") { Description = "Also the instances that were stopped recently" };
        var instances = new Option<bool>("--instances", "-i")
        {
            Description = $"A line for each instance, even if there are more than {SummaryText.MaxInstances}",
        };
        var watch = new Option<bool>("--watch", "-w")
        {
            Description = "Show it again whenever it changes, until Ctrl-C",
        };
        var command = new TaughtCommand(
            "ps",
            "Lists the instances that Crux runs, with node, state, address and ports.",
            Traits.InHorde | Traits.OnlyReads
        )
        {
            Arguments = { service },
            Options = { list.Option, node, all, instances, watch },
            Examples =
            [
                ("crux ps", "of the whole flock; a large one is summarized"),
                ("crux ps compose.yaml", "of one project"),
                ("crux ps web1 --watch", "follow an update"),
                ("crux ps web1 --json | jq '.instances[].ports'", "for a script"),
            ],
        };
        command.Reads(terminal, options, QueryOf).Replies<PsJson>(AnswerAsync, watches: query => query.Watches);
        return command;

        InstanceQuery QueryOf(Values values)
        {
            var (name, isList) = list.Read(values, values.Get(service));
            return new(name ?? "", values.Get(node) ?? "")
            {
                IsList = isList,
                IncludesStopped = values.Get(all),
                ShowsEach = values.Get(instances),
                Watches = values.Get(watch),
            };
        }
    }

    private static async Task<int> AnswerAsync(
        Session session,
        InstanceQuery query,
        IReply reply,
        CancellationToken cancellationToken
    )
    {
        if (ListFileNames.Find(session, query.Service) is { } list)
            query = query with { Service = list, IsList = true };
        if (reply is CommandRun { IsJson: true } run)
        {
            await PsJsonStream.WriteAsync(run.Terminal.Out, take =>
                InstanceListing.ReadAllAsync(session, query, take, cancellationToken)
            );
        }
        else if (reply.IsProgram)
        {
            List<InstanceJson> instances = [];
            var rest = await InstanceListing.ReadAllAsync(session, query, instances.AddRange, cancellationToken);
            rest.Warnings.ForEach(session.Warn);
            reply.Answer(() => rest with { Instances = instances }, _ => { });
        }
        else
        {
            var state = await InstanceListing.ReadForPeopleAsync(session, query, cancellationToken);
            reply.Answer(() => state, screen => Write(screen, query, state));
            if (SummaryText.IsAbridged(state))
                reply.Report($"'crux ps --instances' lists all {state.Total.Instances} instances.");
        }
        return ExitCode.Ok;
    }

    private static void Write(Terminal terminal, InstanceQuery query, PlacementState state)
    {
        var asleep = state.Services.Where(service => service.Load?.Asleep == true).ToList();
        if (SummaryText.IsAbridged(state))
            SummaryTables.Write(terminal, state);
        else if (state.Instances.Count + asleep.Count == 0)
            terminal.Out.WriteLine(query.IsOfWholeFlock ? "No instance is running." : "No instance matches.");
        else
            PlacementTables.WriteInstances(terminal, state.Instances, asleep);
    }
}
