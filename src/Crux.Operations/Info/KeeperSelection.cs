namespace Crux.Operations.Info;

/// <summary>The nodes that become keepers, and the keepers that leave.</summary>
/// <param name="IsAuto">Whether Crux chooses them instead.</param>
public sealed record KeeperSelection(string[] Added, string[] Removed, bool IsAuto);
