namespace Crux.Node.Bootstrap;

/// <summary>How a step stands that has started.</summary>
/// <param name="Phase">Waiting, Done or Idle.</param>
/// <param name="WaitsFor">The condition in words, where it waits.</param>
public sealed record Standing(BootPhase Phase, string WaitsFor = "")
{
    /// <summary>The step is complete.</summary>
    public static Standing Done { get; } = new(BootPhase.Done);

    /// <summary>The step has nothing to do on this node for now.</summary>
    public static Standing Idle { get; } = new(BootPhase.Idle);

    /// <summary>The step waits for <paramref name="condition"/>.</summary>
    public static Standing Waiting(string condition) => new(BootPhase.Waiting, condition);
}
