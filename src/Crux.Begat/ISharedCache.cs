namespace Crux.Begat;

/// <summary>A history and outputs that several machines share. Its failures must not fail a build, so it reports them as misses.</summary>
/// <remarks>Thread-safe.</remarks>
public interface ISharedCache
{
    /// <summary>The digests of what a step with this key has made; null if none is known.</summary>
    string[]? Find(string key);

    /// <summary>Writes an output to a path, if it can be had.</summary>
    Task FetchAsync(string digest, string path, CancellationToken cancellationToken);

    /// <summary>Stores the outputs, and then the record.</summary>
    Task StoreAsync(string key, string[] digests, Func<string, string> pathOf, CancellationToken cancellationToken);
}
