using Crux.Linux;

namespace Crux.Plumbing.Archives;

/// <summary>Tells what .NET does not.</summary>
public static class FileKinds
{
    /// <summary>False for a pipe, a socket or a device.</summary>
    /// <exception cref="IOException">The file can't be looked at.</exception>
    public static bool IsRegular(string path) => Posix.IsRegularFile(path);
}
