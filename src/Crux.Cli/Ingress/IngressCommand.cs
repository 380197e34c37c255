using System.CommandLine;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Ingress;
using Crux.Operations;
using Crux.Operations.Ingress;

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
        authority
            .Reads(terminal, options, _ => default(NoRequest))
            .Answers(IngressCertificates.GetAuthorityAsync, (screen, _, root) => screen.Out.Write(root.Pem));
        var command = new TaughtCommand(
            "ingress",
            "Shows the routes with their instances and certificates, and the nodes that serve them.",
            Traits.InHorde | Traits.OnlyReads
        )
        {
            Subcommands = { authority, CertificateCommands.Create(terminal, options) },
            Examples = [("crux ingress", "also why an order fails"), ("crux logs --access -f", "the requests")],
        };
        command
            .Reads(terminal, options, _ => default(NoRequest))
            .Answers(IngressRoutes.ShowAsync, RoutesJson.Of, (screen, _, overview) => Write(screen, overview));
        return command;
    }

    public static void Write(Terminal terminal, IngressOverview overview)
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
            RouteTables.WriteRoutes(terminal, overview.Routes);
        else if (overview.Nodes.Any(node => node.HttpPort > 0))
            terminal.Out.WriteLine("No service has a route, such as: route \"shop.example\" to http");
        terminal.Out.WriteLine();
        var nodes = new TextTable("NODE", "ADDRESS", "PORTS", "STATE");
        foreach (var node in overview.Nodes)
        {
            var tone = node.State switch
            {
                "serving" => Tone.Good,
                "failing" or "stalled" or "unknown" or "lost" => Tone.Bad,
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
        WriteAddresses(terminal, overview);
        if (overview.Certificates.Count == 0)
            return;
        terminal.Out.WriteLine();
        var given = new TextTable("GIVEN CERTIFICATE", "UNTIL");
        foreach (var certificate in overview.Certificates)
            given.Add(string.Join(", ", certificate.Names), RouteTables.DayOf(certificate.NotAfterUnixMs));
        given.Write(terminal);
    }

    private static void WriteAddresses(Terminal terminal, IngressOverview overview)
    {
        if (overview.Addresses.Count == 0)
            return;
        terminal.Out.WriteLine();
        var table = new TextTable("SHARED ADDRESS", "HELD BY", "STANDBY");
        foreach (var shared in overview.Addresses)
        {
            var holders = shared.Holders.Count > 0 ? string.Join(", ", shared.Holders) : "none";
            table.Add(
                new Cell(shared.Address, Tone.Strong),
                new Cell(holders, shared.Holders.Count == 1 ? Tone.Good : Tone.Bad),
                shared.Standbys.Count > 0 ? string.Join(", ", shared.Standbys) : "-"
            );
        }
        table.Write(terminal);
    }
}
