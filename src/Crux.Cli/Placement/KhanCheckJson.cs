namespace Crux.Cli.Placement;

/// <summary>The errors of one or more lists.</summary>
internal sealed record KhanCheckJson(List<KhanErrorJson> Errors);
