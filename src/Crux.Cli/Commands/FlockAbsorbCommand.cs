using System.CommandLine;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Operations.Flock;

namespace Crux.Cli.Commands;

/// <summary><c>crux flock absorb</c>: the flock of this node ends, and its nodes go into another.</summary>
internal static class FlockAbsorbCommand
{
    public static Command Create(Terminal terminal, GlobalOptions options)
    {
        var survivor = new Argument<string>("UUID") { Description = "The UUID of the flock that remains, from 'crux flock show' on one of its nodes" };
        var yes = new Option<bool>("--yes") { Description = "Make the change; without this, only show what would be lost" };
        var command = new TaughtCommand("absorb", "Dissolves this flock and moves its nodes into another sealed flock.", Traits.OnNamedNode)
        {
            Examples =
            [
                ("crux flock absorb 4f1c57976823a043b8ce45aca72928e9 --operator-key prod.operator", "what would be lost"),
                ("crux flock absorb 4f1c57976823a043b8ce45aca72928e9 --operator-key prod.operator --yes", "do it"),
            ],
        };
        command.Add(survivor);
        command.NeedKey(options);
        command.Add(yes);
        
        command.Reads(terminal, options, values => new Absorption(ReadUuid(values.Get(survivor)!), values.Get(yes)))
            .Answers(FlockMerger.AbsorbAsync, Write);
        return command;
    }

    private static void Write(Terminal terminal, Absorption _, AbsorbJson answer)
    {
        terminal.Out.WriteLine($"{(answer.Ordered ? "ends     " : "would end")}  {answer.From}");
        terminal.Out.WriteLine($"goes into  {answer.Into}{(answer.IsNear ? ", which is near" : ", which has not been seen recently")}");
        terminal.Out.WriteLine($"secret     tag {answer.SecretTag}: they join only if 'crux key show' there says the same");
        terminal.Out.WriteLine($"members    {answer.Members}: each joins anew, and needs approval where that flock asks for it");
        terminal.Out.WriteLine($"services   {answer.Services}: their entries are dropped and registered again with their next heartbeats");
        terminal.Out.WriteLine($"records    the birth record, the secondary keys, and {answer.Orders} operator's orders: lost");
        terminal.Out.WriteLine("rules      lost, with the key revocations: until a node has that flock's rules, its services answer everybody who can reach them");
        if (answer.NeedsApproval)
            terminal.Out.WriteLine("admission  by approval: lost, unless that flock asks for it too");
        if (answer.ShutOut.Count > 0)
            terminal.Out.WriteLine("shut out   lost: these get in with the flock file, unless 'crux node revoke ID' is given in that flock");
        foreach (var id in answer.ShutOut)
            terminal.Out.WriteLine($"           {id}");
    }

    private static Id128 ReadUuid(string text)
    {
        var digits = text.Replace("-", "", StringComparison.Ordinal);
        var uuid = digits.Length == 2 * Id128.SizeBytes && digits.All(char.IsAsciiHexDigit) ? Id128.Read(Convert.FromHexString(digits)) : 0;
        return uuid != 0 ? uuid : throw Values.Misuse("UUID is 32 hexadecimal digits, as 'crux flock show' writes it.");
    }
}
