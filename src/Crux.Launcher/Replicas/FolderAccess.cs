namespace Crux.Launcher.Replicas;

/// <summary>What may use the folder of a node that has a copy of it.</summary>
internal enum FolderAccess
{
    /// <summary>The copy is not ready. Only a plain folder that has yet to be imported can be used.</summary>
    Closed,

    Ready,

    /// <summary>It is ready, but takes no new user, because its files are being exported.</summary>
    Sealed,
}
