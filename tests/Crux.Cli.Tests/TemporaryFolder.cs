namespace Crux.Cli.Tests;

/// <summary>A folder of its own, gone with the test. Short: a socket's path has 107 bytes.</summary>
internal sealed class TemporaryFolder : IDisposable
{
    public string Path { get; } = Directory.CreateTempSubdirectory("crux-").FullName;

    public string At(string name) => global::System.IO.Path.Combine(Path, name);

    public void Dispose() => Directory.Delete(Path, recursive: true);
}
