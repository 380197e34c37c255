using Crux.Launcher.Containers;

namespace Crux.Launcher.Launching;

/// <summary>Passes the files of a stopped container on to the instance that continues it.</summary>
/// <remarks>The caller holds the locks of both ids.</remarks>
internal sealed class LayerHandover(Instance from)
{
    private InstanceFolder? _to;

    /// <summary>The files belong to these uids, so the new instance runs under them too.</summary>
    public uint User => from.Stored.User;

    /// <summary>Does nothing if the new instance has other uids, or has run before.</summary>
    public void Make(InstanceFolder to, uint user)
    {
        if (user != User || new WritableLayer(to).Exists)
            return;
        _to = to;
        new WritableLayer(from.Folder).MoveTo(to);
    }

    /// <summary>Call it once the new instance has started.</summary>
    public void Confirm() => from.ReviewFiles();

    /// <summary>Call it if the start has failed, before the new instance's folder is removed.</summary>
    public void Undo()
    {
        if (_to is not null && new WritableLayer(_to) is { Exists: true } layer)
            layer.MoveTo(from.Folder);
    }
}
