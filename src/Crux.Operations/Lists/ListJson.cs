namespace Crux.Cli.Placement;

/// <summary>One applied list.</summary>
internal sealed record ListJson(
    string Name,
    long Revision,
    string Signer,
    List<string> Instances,
    string Problem,
    string Source
);
