using System.CommandLine;
using Crux.Cli.Manifests;
using Crux.Cli.Placement;
using Crux.Cli.Text;
using Crux.Ingress;

namespace Crux.Cli.Ingress;

/// <summary><c>crux ingress cert</c>.</summary>
internal static class CertificateCommands
{
    private const int MaxFileBytes = 128 << 10;

    public static Command Create(Terminal terminal, GlobalOptions options) =>
        new TaughtCommand("cert", "Stores, removes and renews certificates.")
        {
            Subcommands =
            {
                CreatePut(terminal, options),
                CreateRemove(terminal, options),
                CreateRenew(terminal, options),
            },
            Examples = [("crux ingress cert put chain.pem --key key.pem", "use your own")],
        };

    private static TaughtCommand CreatePut(Terminal terminal, GlobalOptions options)
    {
        var chain = UnsetVariable.Refuse(
            new Argument<string>("FILE") { Description = "The certificate and its intermediates, as PEM" }
        );
        var key = new Option<string?>("--key")
        {
            Description = "The file with its private key, unless FILE has it",
            HelpName = "FILE",
        };
        var command = new TaughtCommand(
            "put",
            "Stores a certificate of your own. No other is ordered for its names until it expires."
        )
        {
            Arguments = { chain },
            Options = { key },
            Examples = [("crux ingress cert put chain.pem --key key.pem", "also a wildcard; run it again to renew")],
        };
        command.SetAction(PlacementClient.Action(terminal, options, async (client, stop) =>
            {
                var text = await TextInput.ReadAsync(client.Run, client.Run.Parsed.GetValue(chain)!, MaxFileBytes, stop);
                var secret = client.Run.Parsed.GetValue(key) is { } path
                    ? await TextInput.ReadAsync(client.Run, path, MaxFileBytes, stop)
                    : text;
                var state = await IngressCommand
                    .CallsOf(client)
                    .PutCertificateAsync(new() { Chain = text, PrivateKey = secret }, client.Options(stop));
                return Answer(
                    client,
                    state,
                    $"Stored the certificate for {NamesOf(state)}. It is valid until {RouteText.DayOf(state.NotAfterUnixMs)}."
                );
            }));
        return command;
    }

    private static TaughtCommand CreateRemove(Terminal terminal, GlobalOptions options)
    {
        var host = UnsetVariable.Refuse(
            new Argument<string>("NAME") { Description = "The certificate's first name, as 'crux ingress' lists it" }
        );
        var command = new TaughtCommand("rm", "Removes a certificate that was put.")
        {
            Arguments = { host },
            Examples = [("crux ingress cert rm shop.example", "one is ordered instead")],
        };
        command.SetAction(PlacementClient.Action(terminal, options, async (client, stop) =>
            {
                var request = new HostRequest { Host = client.Run.Parsed.GetValue(host)! };
                var state = await IngressCommand.CallsOf(client).RemoveCertificateAsync(request, client.Options(stop));
                return Answer(client, state, $"Removed the certificate for {NamesOf(state)}.");
            }));
        return command;
    }

    private static TaughtCommand CreateRenew(Terminal terminal, GlobalOptions options)
    {
        var host = UnsetVariable.Refuse(new Argument<string>("NAME") { Description = "The host name of a route" });
        var command = new TaughtCommand(
            "renew",
            "Orders a certificate now, as far as the authority's rate limits allow."
        )
        {
            Arguments = { host },
            Examples = [("crux ingress cert renew shop.example", "after a failure, or if its key has leaked")],
        };
        command.SetAction(PlacementClient.Action(terminal, options, async (client, stop) =>
            {
                var request = new HostRequest { Host = client.Run.Parsed.GetValue(host)! };
                var state = await IngressCommand.CallsOf(client).RenewCertificateAsync(request, client.Options(stop));
                var when =
                    state.NextTryUnixMs > DateTimeOffset.UtcNow.ToUnixTimeMilliseconds()
                        ? $"at {Words.At(state.NextTryUnixMs)}, because of the authority's rate limits"
                        : "now";
                return Answer(
                    client,
                    state,
                    $"A certificate for {NamesOf(state)} will be ordered {when}. See 'crux ingress'."
                );
            }));
        return command;
    }

    private static string NamesOf(CertificateState state) => string.Join(", ", state.Names);

    private static int Answer(PlacementClient client, CertificateState state, string text)
    {
        client.Run.Answer(() => CertificateJson.Of(state), screen => screen.Out.WriteLine(new Cell(text).Text));
        return ExitCode.Ok;
    }
}
