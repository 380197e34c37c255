namespace Crux.Launcher.Replicas;

/// <summary>Processes that have a folder of volumes: an instance's, or those of a program that works on the volumes.</summary>
public interface IFolderUser
{
    /// <summary>Keeps them from running, or lets them go on. It does not wait, and may be repeated.</summary>
    void SetPaused(bool isPaused);

    /// <summary>When it returns, none of them can run again. It does not wait for a process that waits for its disk.</summary>
    void Evict();
}
