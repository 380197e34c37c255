using System.CommandLine;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Operations;
using Crux.Operations.Flock;
using Crux.Protos;

namespace Crux.Cli.Commands;

/// <summary><c>crux key</c>: the keys that the flock makes for itself.</summary>
internal static class KeyCommand
{
    public static Command Create(Terminal terminal, GlobalOptions options) => new TaughtCommand("key", "Shows and rotates the flock's encryption keys.")
    {
        CreateShow(terminal, options),
        CreateRotate(terminal, options),
    };

    private static TaughtCommand CreateShow(Terminal terminal, GlobalOptions options)
    {
        var command = new TaughtCommand("show", "Shows the key generation in use, its age, and the progress of a rotation.", Traits.OnlyReads)
        {
            Examples = [("crux key show", "no key is ever shown"), ("crux key show --json | jq .ageSeconds", "for a monitor")],
        };
        command.Reads(terminal, options, _ => default(NoRequest))
            .Answers(FlockKeys.GetAsync, KeysJson.Of, (screen, _, keys) => Write(screen, keys));
        return command;
    }

    private static TaughtCommand CreateRotate(Terminal terminal, GlobalOptions options)
    {
        var exclude = new Option<string[]>("--exclude") { Description = $"Members not to wait for, in addition to those already excluded: {NodeNames.InWords}", HelpName = "NODE", DefaultValueFactory = _ => [] };
        var command = new TaughtCommand("rotate", "Rotates the flock's keys. Members switch to the new keys once all have them.")
        {
            Examples =
            [
                ("crux key rotate --operator-key prod.operator --timeout 1m", "waits until all is done, and shows how it goes"),
                ("crux key rotate --operator-key prod.operator --exclude node17", "does not wait for node17; it asks for the keys when it can"),
            ],
        };
        command.NeedKey(options);
        command.Add(exclude);
        command.Reads(terminal, options, values => values.Get(exclude)!)
            .Answers(FlockKeys.RotateAsync, KeysJson.Of, (screen, _, keys) => Write(screen, keys));
        return command;
    }

    private static void Write(Terminal terminal, GetKeysReply keys)
    {
            terminal.Out.WriteLine($"{new Cell("in use", Tone.Strong).For(terminal)}  {Rotation.Describe(keys)}");
            var holders = keys.Needed == 0 ? "the leader counts who holds it" : $"{keys.Holding} of {keys.Needed} members hold it";
            if (keys.Next > 0)
                terminal.Out.WriteLine($"{new Cell("coming", Tone.Strong).For(terminal)}  generation {keys.Next}: {holders}");
            if (keys.Outdated)
                terminal.Out.WriteLine($"{new Cell("due", Tone.Strong).For(terminal)}     new keys, after a revocation, a new secret or an absence; this needs an elected leader, see 'crux leader'");
            terminal.Out.WriteLine($"{new Cell("secret", Tone.Strong).For(terminal)}  tag {Rotation.Hex(keys.SecretTag)}");
    }
}
