using System.CommandLine;
using Crux.Cli.Placement;
using Crux.Cli.Text;
using Crux.Ingress;

namespace Crux.Cli.Ingress;

/// <summary><c>crux ingress</c>: the routes, and the nodes that serve them.</summary>
internal static class IngressCommand
{
    public static Command Create(Terminal terminal, GlobalOptions options)
    {
        var authority = new TaughtCommand(
            "ca",
            "Prints the root of the flock's own authority, which signs names such as shop.internal.",
            Traits.OnlyReads
        )
        {
            Examples = [("crux ingress ca > flock.pem", "for curl --cacert, or a browser")],
        };
        authority.SetAction(PlacementClient.Action(terminal, options, async (client, stop) =>
            {
                var root = await CallsOf(client).GetAuthorityAsync(new(), client.Options(stop));
                client.Run.Answer(() => new AuthorityJson(root.Chain), screen => screen.Out.Write(root.Chain));
                return ExitCode.Ok;
            }));
        var command = new TaughtCommand(
            "ingress",
            "Shows the routes with their instances and certificates, and the nodes that serve them.",
            Traits.InHorde | Traits.OnlyReads
        )
        {
            Subcommands = { authority, CertificateCommands.Create(terminal, options) },
            Examples = [("crux ingress", "also why an order fails"), ("crux logs --access -f", "the requests")],
        };
        command.SetAction(PlacementClient.Action(terminal, options, (client, stop) => ShowAsync(client, stop)));
        return command;
    }

    public static IngressDesk.IngressDeskClient CallsOf(PlacementClient client) => new(client.Node.Invoker);

    public static async Task<int> ShowAsync(PlacementClient client, CancellationToken cancellationToken)
    {
        var overview = await CallsOf(client).GetStateAsync(new(), client.Options(cancellationToken));
        if (overview is { Unavailable.Length: > 0, Nodes.Count: 0 })
            throw new Failure(ExitCode.Refused, overview.Unavailable);
        client.Run.Answer(() => RoutesJson.Of(overview), screen => Write(screen, overview));
        RouteText.Warn(client.Run, overview);
        return ExitCode.Ok;
    }

    private static void Write(Terminal terminal, IngressOverview overview)
    {
        if (overview.Nodes.Count == 0)
        {
            terminal.Out.WriteLine(
                overview.On.Length > 0
                    ? "No node is in the ingress's set."
                    : "No list has an 'ingress' statement, such as: ingress on all"
            );
            return;
        }
        if (overview.Routes.Count > 0)
            RouteText.WriteRoutes(terminal, overview.Routes);
        else if (overview.Nodes.Any(node => node.HttpPort > 0))
            terminal.Out.WriteLine("No service has a route, such as: route \"shop.example\" to http");
        terminal.Out.WriteLine();
        var nodes = new TextTable("NODE", "ADDRESS", "PORTS", "STATE");
        foreach (var node in overview.Nodes)
        {
            var tone = node.State switch
            {
                "serving" => Tone.Good,
                "failing" or "unknown" => Tone.Bad,
                _ => Tone.Warn,
            };
            nodes.Add(
                new Cell(node.Name, Tone.Strong),
                node.Address,
                node.HttpPort > 0 ? $"{node.HttpPort}, {node.HttpsPort}" : "-",
                new Cell(node.State, tone)
            );
        }
        nodes.Write(terminal);
        if (overview.Certificates.Count == 0)
            return;
        terminal.Out.WriteLine();
        var given = new TextTable("GIVEN CERTIFICATE", "UNTIL");
        foreach (var certificate in overview.Certificates)
            given.Add(string.Join(", ", certificate.Names), RouteText.DayOf(certificate.NotAfterUnixMs));
        given.Write(terminal);
    }
}
