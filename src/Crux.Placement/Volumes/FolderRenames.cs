namespace Crux.Placement.Volumes;

/// <summary>
/// Finds the paths of a listing that may have led to other files since the listing before. rsync opens files by their paths,
/// and a folder that is renamed and renamed back changes no ctime below it. It changes its own, and its parent's.
/// </summary>
/// <remarks>It keeps only hashes. A collision costs time, and no data.</remarks>
internal sealed class FolderRenames
{
    private readonly HashSet<ulong> _changedFolders = [],
        _doubtedFolders = [],
        _doubtedInodes = [];
    private readonly Dictionary<ulong, ulong> _inodesOfLinked = [];

    /// <summary>Takes an entry, after its folder. Returns whether it is below a folder that may have been renamed.</summary>
    /// <param name="isUnchanged">Whether it has the inode and the ctime that it had in the listing before.</param>
    public bool Add(ListedEntry entry, bool isUnchanged)
    {
        var parent = HashList.HashOf(entry.Parent);
        var isDoubted = _doubtedFolders.Contains(parent);
        if (entry.IsFolder)
        {
            var folder = HashList.HashOf(entry.Path);
            if (!isUnchanged)
                _changedFolders.Add(folder);
            if (isDoubted || (!isUnchanged && _changedFolders.Contains(parent)))
                _doubtedFolders.Add(folder);
        }
        else if (!entry.HasOneName)
        {
            var inode = HashList.HashOf(entry.Inode);
            _inodesOfLinked[HashList.HashOf(entry.Path)] = inode;
            if (isDoubted)
                _doubtedInodes.Add(inode);
        }
        return isDoubted;
    }

    /// <summary>Whether the file has any name below such a folder. rsync may have linked all its names to the wrong file.</summary>
    /// <remarks>Call it after the last <see cref="Add"/>.</remarks>
    public bool HasDoubtedName(ReadOnlySpan<byte> path) =>
        _inodesOfLinked.TryGetValue(HashList.HashOf(path), out var inode) && _doubtedInodes.Contains(inode);
}
