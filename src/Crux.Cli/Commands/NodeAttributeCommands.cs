using System.CommandLine;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Operations.Flock;
using Crux.Protos;

namespace Crux.Cli.Commands;

/// <summary><c>crux node set</c> and <c>crux node unset</c>: what this node says of itself.</summary>
internal static class NodeAttributeCommands
{
    public static TaughtCommand CreateSet(Terminal terminal, GlobalOptions options)
    {
        var pairs = new Argument<string[]>("KEY=VALUE") { Description = "Attributes to set; up to 64 keys, 1,200 bytes in all", Arity = ArgumentArity.OneOrMore };
        
        var command = new TaughtCommand("set", "Sets attributes of this node. They apply at once and survive restarts.",
            Traits.OnNamedNode, checkWith: "crux members --attributes")
        {
            Examples = [("crux node set zone=b disk=nvme", "see them with 'crux members --attributes'")],
        };
        command.Add(pairs);
        command.Add(options.AllowStop);
        command.Reads(terminal, options, values => ReadPairs(values.Get(pairs)!))
            .Answers(OwnAttributes.ChangeAsync, Write);
        return command;
    }

    public static TaughtCommand CreateUnset(Terminal terminal, GlobalOptions options)
    {
        var keys = new Argument<string[]>("KEY") { Description = "Attributes to remove", Arity = ArgumentArity.OneOrMore };
        var command = new TaughtCommand("unset", "Removes attributes of this node.",
            Traits.OnNamedNode, checkWith: "crux members --attributes") { Examples = [("crux node unset zone", "as if it had never been set")] };
        command.Add(keys);
        command.Add(options.AllowStop);
        command.Reads(terminal, options, values => new SetAttributesRequest { Unset = { values.Get(keys)! } })
            .Answers(OwnAttributes.ChangeAsync, Write);
        return command;
    }

    private static SetAttributesRequest ReadPairs(string[] pairs)
    {
        var request = new SetAttributesRequest();
        foreach (var pair in pairs)
        {
            if (pair.Split('=', 2) is not [{ Length: > 0 } key, var value])
                throw Values.Misuse($"'{pair}' is no attribute: write KEY=VALUE.");
            if (key.Equals("rack", StringComparison.OrdinalIgnoreCase))
                throw Values.Misuse("The rack is a setting, not an attribute: set Crux:Rack or give fulcrum --rack, then restart it.");
            request.Set[key] = value;
        }

        return request;
    }

    private static void Write(Terminal terminal, SetAttributesRequest _, AttributesJson answer)
    {
        var table = new TextTable("KEY", "VALUE");
        foreach (var (key, value) in answer.Attributes)
            table.Add(new Cell(key, Tone.Strong), value);
        table.Write(terminal);
    }
}
