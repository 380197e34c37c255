namespace Crux.System.Tests.Datacenter;

/// <summary>How one question of an operator ended.</summary>
/// <param name="Part">Of the day.</param>
/// <param name="Lack">What the command said was missing from its answer; null if nothing was.</param>
/// <param name="Failure">Its output if it gave no answer; null if it gave one.</param>
internal sealed record Answer(string Part, string Command, TimeSpan Took, string? Lack, string? Failure);
