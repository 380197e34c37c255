using Crux.Cli.Info;
using Crux.Cli.Text;
using Crux.Documents;
using Crux.Operations.Manifests;
using Google.Protobuf;

namespace Crux.Cli.Manifests;

/// <summary>Shows the values of a manifest, and its changes.</summary>
internal static class ManifestText
{
    public static Cell Preview(string value) => ValuePreview.Of(ByteString.CopyFromUtf8(value));

    public static void Print(IEnumerable<SettingChangeJson> changes, Terminal terminal)
    {
        foreach (var change in changes)
        {
            var mark = change.Change switch
            {
                "added" => new Cell("+", Tone.Good),
                "removed" => new Cell("-", Tone.Bad),
                _ => new Cell("~", Tone.Warn),
            };
            var text = change switch
            {
                { Kind: "secret" } => $"{change.Key} (secret)",
                { Kind: "node" } => change.Key == ManifestRules.AllNodes
                    ? "secrets for all nodes"
                    : $"secrets for node {change.Key}",
                { Kind: "service" } => $"secrets for the service {change.Key}",
                { After: null } => change.Key,
                { Before: null } => $"{change.Key} = {Preview(change.After).Text}",
                _ => $"{change.Key} = {Preview(change.After).Text} (was {Preview(change.Before).Text})",
            };
            terminal.Out.WriteLine($"  {mark.For(terminal)} {new Cell(text).Text}");
        }
    }

    public static void WriteChange<TRequest>(Terminal terminal, TRequest _, ManifestChangeJson change)
    {
        Print(change.Changes, terminal);
        terminal.Out.WriteLine(
            change.Changed
                ? $"The manifest of {change.App} is now at version {change.Version}."
                : $"The manifest of {change.App} is unchanged."
        );
    }
}
