using System.CommandLine;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Operations;
using Crux.Operations.Flock;
using Crux.Protos;

namespace Crux.Cli.Commands;

/// <summary><c>crux flock show</c>: how the flock is sealed, and which other flocks are near.</summary>
internal static class FlockShowCommand
{
    public static Command Create(Terminal terminal, GlobalOptions options)
    {
        var command = new TaughtCommand("show", "Shows the flock's seal, and other reachable flocks that use the same secret.", Traits.OnlyReads)
        {
            Examples = [("crux flock show", "its uuid, and who has it on disk"), ("crux flock show --json | jq '.foreigners[]'", "the other flocks")],
        };
        command.Reads(terminal, options, _ => default(NoRequest))
            .Answers(FlockSealing.GetAsync, FlockJson.Of, (screen, _, sealing) => Write(sealing, screen));
        return command;
    }

    public static void Write(GetSealingReply sealing, Terminal terminal)
    {
        void Line(string what, string text, Tone tone = Tone.Plain) =>
            terminal.Out.WriteLine($"{new Cell(what.PadRight(10), Tone.Faint).For(terminal)}{new Cell(text, tone).For(terminal)}");

        if (sealing.Uuid.IsEmpty)
            Line("sealed", "no", Tone.Warn);
        else
            Line("sealed", Words.Hex(sealing.Uuid), Tone.Strong);
        if (!sealing.Uuid.IsEmpty)
            Line("on disk", Holders(sealing));
        if (sealing.WaitsFor.Length > 0)
            Line("waits", sealing.WaitsFor, Tone.Warn);
        if (!sealing.AbsorbedInto.IsEmpty)
            Line("goes into", $"{Words.Hex(sealing.AbsorbedInto)}, once they meet; 'crux flock seal' cancels that", Tone.Warn);
        Line("orders", $"{sealing.Orders} remembered");
        foreach (var foreigner in sealing.Foreigners)
            Line("foreign", $"{foreigner.Bloc}/{foreigner.Flock} at {foreigner.Address}{(foreigner.Uuid.IsEmpty ? ", not sealed" : $", sealed as {Words.Hex(foreigner.Uuid)}")}", Tone.Bad);
    }

    // Each member tells one leader, once.
    private static string Holders(GetSealingReply sealing) =>
        sealing.Holders >= sealing.Members ? $"{sealing.Members} of {sealing.Members} members"
        : sealing.Holders > 1 ? $"at least {sealing.Holders} of {sealing.Members} members"
        : "on this node; only the leader counts the other nodes";
}
