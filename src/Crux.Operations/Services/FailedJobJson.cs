namespace Crux.Operations.Services;

/// <summary>The run of a job that has ended a wait.</summary>
public sealed record FailedJobJson(string Name, long Run, string Failure, string LastOutput);
