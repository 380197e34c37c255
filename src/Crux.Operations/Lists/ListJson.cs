namespace Crux.Operations.Lists;

/// <summary>One applied list.</summary>
public sealed record ListJson(
    string Name,
    long Revision,
    string Signer,
    List<string> Instances,
    string Problem,
    string Source
);
