using Crux.Protos;

namespace Crux.Operations.Flock;

/// <summary><c>crux boot --json</c>.</summary>
[AnswerOf("boot")]
public sealed record BootJson(bool Booted, IReadOnlyList<BootStepJson> Steps)
{
    public static BootJson Of(GetBootReply boot) => new(NodeBoot.IsDone(boot), [.. boot.Steps.Select(ToJson)]);

    private static BootStepJson ToJson(BootStep step) =>
        new(
            step.Name,
            Words.Of(step.State),
            step.Took?.ToTimeSpan().TotalSeconds ?? 0,
            step.WaitsFor,
            step.Problem,
            [.. step.After]
        );
}
