using Crux.Compose;

namespace Crux.Operations.Lists;

/// <summary>The files of a Compose project that came in a request. All others of this machine are missing.</summary>
internal sealed class SentFiles(ICaller caller) : IProjectFiles
{
    private readonly DiskFiles _disk = new();

    public FileEntry? Find(string path) => caller.MayRead(path) ? _disk.Find(path) : null;

    public IReadOnlyList<string> List(string folder, int atMost) => _disk.List(Demand(folder), atMost);

    public byte[] Read(string path, int atMost) => _disk.Read(Demand(path), atMost);

    private string Demand(string path) =>
        caller.MayRead(path) ? path : throw new IOException("It is not among the request's files.");
}
