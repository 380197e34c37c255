namespace Crux.Compose;

/// <summary>The files around a project. All paths are absolute.</summary>
public interface IProjectFiles
{
    /// <summary>What is at the path, after following links; null if nothing is.</summary>
    FileEntry? Find(string path);

    /// <summary>The paths of the first entries of a folder, in no order.</summary>
    /// <exception cref="IOException">It can't be read.</exception>
    IReadOnlyList<string> List(string folder, int atMost);

    /// <summary>The first bytes of a regular file.</summary>
    /// <exception cref="IOException">It can't be read.</exception>
    byte[] Read(string path, int atMost);
}
