namespace Crux.Launcher.Disks;

/// <summary>What a <see cref="Leftover"/> is.</summary>
internal enum LeftoverKind
{
    /// <summary>An unpacked artifact or image that no instance uses.</summary>
    Program,

    /// <summary>What a stopped instance or a finished job wrote into its own folders.</summary>
    Files,

    /// <summary>The rest of a stopped instance's folder: its log and its exit reason.</summary>
    Record,
}
