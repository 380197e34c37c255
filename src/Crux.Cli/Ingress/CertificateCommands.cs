using System.CommandLine;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Ingress;
using Crux.Operations;
using Crux.Operations.Ingress;

namespace Crux.Cli.Ingress;

/// <summary><c>crux ingress cert</c>.</summary>
internal static class CertificateCommands
{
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
        var chain = new Argument<string>("FILE") { Description = "The certificate and its intermediates, as PEM" };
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
        command
            .Reads(terminal, options, values => new CertificatePaths(values.GetNonEmpty(chain)!, values.Get(key)))
            .Answers(IngressCertificates.PutAsync, CertificateJson.Of, (screen, _, state) =>
                Write(
                    screen,
                    $"Stored the certificate for {NamesOf(state)}. It is valid until {RouteTables.DayOf(state.NotAfterUnixMs)}."
                )
            );
        return command;
    }

    private static TaughtCommand CreateRemove(Terminal terminal, GlobalOptions options)
    {
        var host = new Argument<string>("NAME")
        {
            Description = "The certificate's first name, as 'crux ingress' lists it",
        };
        var command = new TaughtCommand("rm", "Removes a certificate that was put.")
        {
            Arguments = { host },
            Examples = [("crux ingress cert rm shop.example", "one is ordered instead")],
        };
        command
            .Reads(terminal, options, values => values.GetNonEmpty(host)!)
            .Answers(IngressCertificates.RemoveAsync, CertificateJson.Of, (screen, _, state) =>
                Write(screen, $"Removed the certificate for {NamesOf(state)}.")
            );
        return command;
    }

    private static TaughtCommand CreateRenew(Terminal terminal, GlobalOptions options)
    {
        var host = new Argument<string>("NAME") { Description = "The host name of a route" };
        var command = new TaughtCommand(
            "renew",
            "Orders a certificate now, as far as the authority's rate limits allow."
        )
        {
            Arguments = { host },
            Examples = [("crux ingress cert renew shop.example", "after a failure, or if its key has leaked")],
        };
        command
            .Reads(terminal, options, values => values.GetNonEmpty(host)!)
            .Answers(IngressCertificates.RenewAsync, CertificateJson.Of, (screen, _, state) =>
                WriteRenewal(screen, state)
            );
        return command;
    }

    private static string NamesOf(CertificateState state) => string.Join(", ", state.Names);

    private static void WriteRenewal(Terminal terminal, CertificateState state)
    {
        var when =
            state.NextTryUnixMs > DateTimeOffset.UtcNow.ToUnixTimeMilliseconds()
                ? $"at {Words.At(state.NextTryUnixMs)}, because of the authority's rate limits"
                : "now";
        Write(terminal, $"A certificate for {NamesOf(state)} will be ordered {when}. See 'crux ingress'.");
    }

    private static void Write(Terminal terminal, string text) => terminal.Out.WriteLine(new Cell(text).Text);
}
