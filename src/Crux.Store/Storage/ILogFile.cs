namespace Crux.Store.Storage;

/// <summary>The file that holds a keeper's log: on disk, or simulated. Every method throws <see cref="IOException"/> when the disk refuses.</summary>
internal interface ILogFile
{
    /// <summary>The whole file; null if there is none.</summary>
    byte[]? Read();

    /// <summary>Writes and flushes. After a crash or a failure any part of the bytes may be there.</summary>
    void Write(long offset, ReadOnlySpan<byte> bytes);

    /// <summary>Replaces the file. After a crash or a failure it has the old content or the new.</summary>
    void Replace(ReadOnlySpan<byte> content);
}
