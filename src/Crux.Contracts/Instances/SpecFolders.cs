namespace Crux.Contracts.Instances;

/// <summary>The folders of a spec, by how their content comes to the node.</summary>
public static class SpecFolders
{
    extension(InstanceSpec spec)
    {
        /// <summary>Those that are files of pastiche. An instance's files are its artifact, its layers, and then these.</summary>
        public IEnumerable<FolderSpec> ArchivedFolders => spec.Folders.Where(folder => folder.Archive.Length > 0);

        /// <summary>Those whose entries are in the spec.</summary>
        public IEnumerable<FolderSpec> InlineFolders => spec.Folders.Where(folder => folder.Archive.Length == 0);
    }
}
