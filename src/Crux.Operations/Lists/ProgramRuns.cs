using Crux.Khan;
using Crux.Operations.Files;
using Crux.Operations.Services;

namespace Crux.Operations.Lists;

/// <summary>Publishes a program, and applies a list with one statement for it.</summary>
public static class ProgramRuns
{
    /// <summary>Marks the lists that this operation may replace.</summary>
    private const string Heading = "# Written by 'crux run'.\n";

    public static async Task<Outcome<ChangeResult>> RunAsync(
        Session session,
        RunProgramRequest request,
        CancellationToken cancellationToken
    )
    {
        var client = new PlacementClient(session);
        var (name, keyPath) = (request.Instance, session.KeyPath);
        var file = new ListFile(
            "(command line)",
            name.Api,
            Write(name, request.Count, request.Ports, request.Arguments)
        );
        file.Demand(session, file.List.Errors);
        await client.Node.GetAuthorityAsync(cancellationToken);
        await DemandFreeNameAsync(client, name.Api, cancellationToken);
        await Publisher.PublishAsync(
            session,
            client.Node,
            keyPath,
            request.Path,
            name,
            request.Exec,
            request.Function,
            cancellationToken
        );
        return await ListChanges.ApplyFileAsync(
            client,
            file,
            keyPath,
            ApplyTerms.Plain with
            {
                Wait = request.Wait,
            },
            cancellationToken
        );
    }

    private static string Write(InstanceName instance, int count, string[] ports, string[] arguments)
    {
        if (
            Array.Find(ports, port =>
                !port.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '=') || port is not [>= 'A', ..]
            ) is
            { } bad
        )
            throw new Failure(
                ExitCode.Usage,
                $"'{bad}' is not a port: write a name such as http, or a name and a number such as http=8080."
            );
        var settings = ports.Select(port => $"port {port}").ToList();
        if (arguments.Length > 0)
            settings.Add(
                $"args {string.Join(' ', arguments.Select(argument => KhanText.Quote(argument).Replace("$${", "${", StringComparison.Ordinal)))}"
            );
        return KhanFormatter.Format(
            $"{Heading}run {instance} x{count}{(settings.Count == 0 ? "" : $" {{\n{string.Join('\n', settings)}\n}}")}"
        );
    }

    private static async Task DemandFreeNameAsync(
        PlacementClient client,
        string name,
        CancellationToken cancellationToken
    )
    {
        if (
            await client.GetListsAsync(name, cancellationToken) is [var list]
            && !list.Source.StartsWith(Heading, StringComparison.Ordinal)
        )
            throw new Failure(
                ExitCode.Refused,
                $"There is a list '{name}' that was applied from a file, and this would replace it. Use 'crux publish' and 'crux apply', or 'crux delete {name}' first."
            );
    }
}
