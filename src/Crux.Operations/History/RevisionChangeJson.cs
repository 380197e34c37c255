namespace Crux.Operations.History;

/// <summary>How a revision has changed the statement of one service, or of the ingress.</summary>
/// <param name="Change"><c>added</c>, <c>changed</c> or <c>removed</c>.</param>
/// <param name="Before">The lines that it no longer has, as <c>crux plan</c> shows them.</param>
/// <param name="After">The lines that are new.</param>
public sealed record RevisionChangeJson(string Service, string Change, List<string> Before, List<string> After);
