namespace Crux.Operations.Flock;

/// <summary>One thing that the doctor found.</summary>
public sealed record FindingJson(string Code, bool Trouble, string What, string Remedy);
