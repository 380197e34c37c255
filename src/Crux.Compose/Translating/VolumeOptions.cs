using Crux.Compose.Reading;
using Crux.Khan.Syntax;

namespace Crux.Compose.Translating;

/// <summary>What <c>x-crux</c> says of a volume that the project declares.</summary>
internal sealed record VolumeOptions
{
    private const string Expected =
        "'shared', 'no-snapshot', 'copies 2 size 50GiB', a 'snapshot' line of khan, {owner: SERVICE}, or a list of those";

    public static VolumeOptions None { get; } = new();

    /// <summary>Whether several instances of each service may write to it at once.</summary>
    public bool IsShared { get; init; }

    /// <summary>The service whose stored volume it takes over.</summary>
    public Node? Owner { get; init; }

    /// <summary>The line for the block of its statement; null for none.</summary>
    public Node? Snapshots { get; init; }

    /// <summary>Null if it does not say.</summary>
    public CopyWords? Copies { get; init; }

    public static VolumeOptions Read(Node? extension)
    {
        var options = None;
        var items =
            extension is null ? []
            : extension.Fields is null ? LongForms.ListOf(extension).AsList("x-crux")
            : [extension];
        foreach (var item in items)
        {
            if (item.Fields is { } fields)
            {
                options = fields.Keys.All(key => key == "owner")
                    ? options with
                    {
                        Owner = item["owner"],
                    }
                    : throw item.Wrong("x-crux", Expected);
                continue;
            }
            var line = item.AsPlain("x-crux").Trim();
            options = line switch
            {
                "shared" => options with { IsShared = true },
                "no-snapshot" => options with { Snapshots = item.With("snapshot never") },
                _ when CopyWords.Begin(line) => options.Copies is null
                    ? options with
                    {
                        Copies = CopyWords.Read(item),
                    }
                    : throw item.Wrong("x-crux", "a list with only one item such as 'copies 2 size 50GiB'"),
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
