using System.CommandLine;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Machines.Flock.Authority;
using Crux.Operations.Flock;

namespace Crux.Cli.Commands;

/// <summary><c>crux flock seal</c>: from then on the flock mixes with no other.</summary>
internal static class FlockSealCommand
{
    public static Command Create(Terminal terminal, GlobalOptions options)
    {
        var expect = new Option<uint?>("--expect") { Description = "Wait until this many nodes are members, then seal", HelpName = "N" };
        var solo = new Option<bool>("--solo") { Description = "Seal a flock of one node; refused while it sees another node" };
        var command = new TaughtCommand("seal", "Gives the flock a permanent identity. A sealed flock never merges with another sealed flock by itself.", Traits.OnNamedNode)
        {
            Examples =
            [
                ("crux flock seal --expect 40 --operator-key prod.operator", "once all 40 nodes are there"),
                ("crux flock seal --solo --operator-key prod.operator", "a flock of one machine"),
            ],
        };
        command.NeedKey(options);
        command.Add(expect);
        command.Add(solo);
        
        command.Reads(terminal, options, Read)
            .Answers(FlockSealing.SealAsync, FlockJson.Of, (screen, _, sealing) => FlockShowCommand.Write(sealing, screen));
        return command;

        SealTerms Read(Values values) =>
            (values.Get(expect), values.Get(solo)) switch
            {
                (null, false) or (not null, true) => throw Values.Misuse("Say how many nodes there must be with --expect N, or --solo for this one alone: sealing too early can leave nodes outside."),
                (0, _) => throw Values.Misuse("--expect is at least 1."),
                var (count, isSolo) => new(count ?? 1, isSolo),
            };
    }
}
