using Crux.Begat.Rules;

namespace Crux.Begat;

/// <summary>What a build did with one step, or would do.</summary>
/// <param name="Output">What its recipe printed.</param>
public sealed record StepResult(BuildStep Step, StepState State, string Reason, string Output = "");
