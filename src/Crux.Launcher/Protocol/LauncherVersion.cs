using Crux.Contracts;

namespace Crux.Launcher.Protocol;

/// <summary>Whether a launcher is new enough. An older one would ignore the fields that it does not know, so the node checks first.</summary>
public static class LauncherVersion
{
    /// <summary>The entry of <see cref="Snapshot.Features"/> for a launcher that has the rights and the program to make them.</summary>
    public const string PrivateNetworks = "private-network";

    /// <summary>The entries of <see cref="Snapshot.Features"/> that a node of the release before looks for.</summary>
    public static IReadOnlyList<string> EarlierFeatures { get; } =
    ["gateway", "folders", "terminals", "image-settings", "sidecars", "volume-runs", "snapshots", "early-unpacking"];

    /// <summary>The protocol version of the launcher that sent this. One that has not answered yet counts as of this build.</summary>
    public static uint Of(Snapshot snapshot) =>
        snapshot switch
        {
            { Revision: 0 } => ProtocolVersion.Current,
            { Protocol: > 0 } => snapshot.Protocol,
            { Features.Count: > 0 } => ProtocolVersion.Oldest,
            _ => 0,
        };

    /// <summary>Why that launcher can't do work that needs this version; null if it can.</summary>
    public static string? FindRefusal(Snapshot snapshot, uint needed = ProtocolVersion.Oldest) =>
        ProtocolVersion.FindRefusal("The node's launcher", Of(snapshot), needed);
}
