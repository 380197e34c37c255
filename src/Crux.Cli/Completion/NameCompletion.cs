using System.CommandLine;
using System.CommandLine.Completions;
using Crux.Cli.Contexts;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Operations;
using Crux.Operations.Services;
using Crux.Protos;
using Crux.Scheduling;

namespace Crux.Cli.Completion;

/// <summary>Offers the flock's names for each argument and option whose placeholder is one that <see cref="SourceOf"/> knows, such as NODE.</summary>
internal sealed class NameCompletion(RootCommand root, Terminal terminal, GlobalOptions options)
{
    private delegate Task<IEnumerable<string>> Source(PlacementClient client, CancellationToken cancellationToken);

    /// <summary>Called only when a shell asks, so that other starts don't pay for it.</summary>
    public static void AddTo(RootCommand root, Terminal terminal, GlobalOptions options) =>
        new NameCompletion(root, terminal, options).Visit(root);

    private static Source? SourceOf(string? placeholder) =>
        placeholder switch
        {
            "SERVICE" or "JOB" or "API" or "APP" => ServicesAsync,
            "SELECTOR" => SelectorsAsync,
            "NODE" or "NODE... KEY=VALUE..." => NodesAsync,
            "LIST" => ListsAsync,
            "VOLUME" => VolumesAsync,
            _ => null,
        };

    private void Visit(Command command)
    {
        foreach (var argument in command.Arguments)
            Add(argument.CompletionSources, argument.Name);
        foreach (var option in command.Options)
            Add(option.CompletionSources, option.HelpName);
        foreach (var subcommand in command.Subcommands)
            Visit(subcommand);
    }

    private void Add(List<Func<CompletionContext, IEnumerable<CompletionItem>>> sources, string? placeholder)
    {
        if (placeholder == "CONTEXT")
            sources.Add(_ => Offer(() => new ContextStore(terminal).Read().Contexts.Select(context => context.Name)));
        else if (SourceOf(placeholder) is { } source)
            sources.Add(context => Offer(() => Ask(source, context.ParseResult)));
    }

    // Completion must never say anything: no node, no words. A name comes from a node and goes into a shell's line, so only plain ones pass.
    private static List<CompletionItem> Offer(Func<IEnumerable<string>> names)
    {
        try
        {
            return
            [
                .. names()
                    .Distinct()
                    .Where(name => name.Length > 0 && name.All(IsPlain))
                    .Select(name => new CompletionItem(name)),
            ];
        }
        catch (Exception problem) when (problem is Failure or InvalidOperationException or AggregateException)
        {
            return [];
        }
    }

    private static bool IsPlain(char letter) => char.IsAsciiLetterOrDigit(letter) || letter is '.' or '-' or '_';

    private IEnumerable<string> Ask(Source source, ParseResult typed)
    {
        options.ChooseContext(typed);
        // An option whose value is still missing would fail the parse, and none of a command's own is needed here.
        var words = CommandPath
            .Of(typed)
            .Split(' ')
            .Concat(
                root.Options.Where(option => typed.GetResult(option) is { Implicit: false, Tokens.Count: 1 })
                    .Select(option => $"{option.Name}={typed.GetResult(option)!.Tokens[0].Value}")
            );
        var parsed = root.Parse([.. words]);
        var run = new CommandRun(terminal with { Out = TextWriter.Null, Error = TextWriter.Null }, options, parsed);
        var patience = parsed.GetResult(options.Timeout) is { Implicit: false }
            ? run.Timeout
            : CompletionCommand.Patience;

        IEnumerable<string> names = [];
        var asking = Task.Run(() =>
            run.AskAsync(
                async (session, stop) =>
                {
                    names = await source(new PlacementClient(session), stop);
                    return ExitCode.Ok;
                },
                CancellationToken.None
            )
        );
        // The process ends next, and a call that is still open ends with it.
        return asking.Wait(patience) ? names : [];
    }

    private static async Task<IEnumerable<string>> ServicesAsync(
        PlacementClient client,
        CancellationToken cancellationToken
    )
    {
        var state = await client.GetStateAsync(new StateRequest { OmitInstances = true }, cancellationToken);
        return state.Services.Select(service => service.Name);
    }

    private static async Task<IEnumerable<string>> SelectorsAsync(
        PlacementClient client,
        CancellationToken cancellationToken
    )
    {
        var reply = await client.Node.Operator.ListServicesAsync(
            new ListServicesRequest(),
            client.Node.Within(cancellationToken)
        );
        return reply.Entries.SelectMany(entry => new[] { entry.Api, entry.Instance });
    }

    private static async Task<IEnumerable<string>> NodesAsync(
        PlacementClient client,
        CancellationToken cancellationToken
    )
    {
        var reply = await client.Node.Operator.ListMembersAsync(
            new ListMembersRequest(),
            client.Node.Within(cancellationToken)
        );
        return reply.Members.Select(member => member.Name);
    }

    private static async Task<IEnumerable<string>> ListsAsync(
        PlacementClient client,
        CancellationToken cancellationToken
    ) => (await client.GetListsAsync("", cancellationToken)).Select(list => list.Name);

    private static async Task<IEnumerable<string>> VolumesAsync(
        PlacementClient client,
        CancellationToken cancellationToken
    )
    {
        var state = await client.GetStateAsync(
            new StateRequest { IncludeVolumes = true, OnlySummary = true },
            cancellationToken
        );
        return state.Volumes.Select(volume => volume.Id);
    }
}
