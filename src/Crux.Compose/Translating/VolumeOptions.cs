using Crux.Compose.Reading;
using Crux.Khan.Syntax;

namespace Crux.Compose.Translating;

/// <summary>What <c>x-crux</c> says of a volume that the project declares.</summary>
internal sealed record VolumeOptions
{
    private const string Expected =
        "'shared', 'no-snapshot', a 'snapshot' line of khan, a list of those, or {owner: SERVICE}";

    public static VolumeOptions None { get; } = new();

    /// <summary>Whether several instances of each service may write to it at once.</summary>
    public bool IsShared { get; init; }

    /// <summary>The service whose stored volume it takes over.</summary>
    public Node? Owner { get; init; }

    /// <summary>The line for the block of its statement; null for none.</summary>
    public Node? Snapshots { get; init; }

    public static VolumeOptions Read(Node? extension)
    {
        if (extension?.Fields is { } fields)
            return fields.Keys.All(key => key == "owner")
                ? new() { Owner = extension["owner"] }
                : throw extension.Wrong("x-crux", Expected);
        var options = None;
        foreach (var item in extension is null ? [] : LongForms.ListOf(extension).AsList("x-crux"))
        {
            var line = item.AsPlain("x-crux").Trim();
            options = line switch
            {
                "shared" => options with { IsShared = true },
                "no-snapshot" => options with { Snapshots = item.With("snapshot never") },
                _ when KhanExtension.IsOneLine(line) && Lexer.Split(line)[0].Is("snapshot") => options with
                {
                    Snapshots = item.With(line),
                },
                _ => throw item.Wrong("x-crux", Expected),
            };
        }
        return options;
    }
}
