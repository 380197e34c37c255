using System.CommandLine;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Operations.Trust;
using Crux.Protos;

namespace Crux.Cli.Commands;

/// <summary><c>crux trust rotate</c>: new keys for the processes of this node, or of the one that is asked at a distance.</summary>
internal static class TrustRotateCommand
{
    public static TaughtCommand Create(Terminal terminal, GlobalOptions options)
    {
        var service = new Argument<string>("SERVICE") { Description = "A version ('galumph2_3') or a client's name; omit it for all processes of this node", Arity = ArgumentArity.ZeroOrOne };
        var atOnce = new Option<bool>("--at-once") { Description = "Invalidate the old keys now, after a theft; calls in flight that use them fail" };
        var command = new TaughtCommand("rotate", "Rotates the keys of this node's processes without interrupting them. This also happens automatically, daily by default.", Traits.OnNamedNode)
        {
            Examples = [("crux trust rotate", "everybody here"), ("crux trust rotate galumph2_3 --at-once", "somebody may have read this service's memory"), ("crux trust rotate --host 10.0.0.17 --operator-key prod.operator", "the processes of another node; takes the role 'operate'")],
        };
        command.Add(service);
        command.Add(atOnce);
        command.Reads(terminal, options, values => new TurnKeysRequest { Service = values.GetNonEmpty(service) ?? "", AtOnce = values.Get(atOnce) })
            .Answers(ProcessKeys.RotateAsync, Write);
        return command;
    }

    private static void Write(Terminal terminal, TurnKeysRequest request, KeyTurnJson turned)
    {
        var (service, atOnce) = (request.Service, request.AtOnce);
        var whose = service.Length > 0 ? service : "all processes of this node";
        terminal.Out.WriteLine(
                !turned.Known ? $"No process here has keys as {service}. Its next keys will be of generation {turned.Generation}."
                : atOnce ? $"New keys for {whose}: generation {turned.Generation}. A peer that sees a new key rejects the older ones."
                : $"New keys for {whose}: generation {turned.Generation}. The previous keys stay valid until the next rotation; --at-once invalidates them now.");
    }
}
