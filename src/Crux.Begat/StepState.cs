namespace Crux.Begat;

/// <summary>What a build did with a step.</summary>
public enum StepState
{
    /// <summary>Nothing: its outputs are right, or missing and not needed.</summary>
    Current,

    /// <summary>Its outputs came from a cache.</summary>
    Fetched,

    /// <summary>Its recipe ran.</summary>
    Built,

    /// <summary>Its recipe failed.</summary>
    Failed,

    /// <summary>It was not looked at, because another step failed, or in a dry run would have to run first.</summary>
    Skipped,
}
