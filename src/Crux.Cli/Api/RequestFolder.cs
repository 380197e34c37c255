using System.Security.Cryptography;

namespace Crux.Cli.Api;

/// <summary>A private folder with the files of one request. It is made for the first file, and never holds a link.</summary>
/// <param name="isSmall">Small files may be secrets, so they stay in memory if the machine has a file system for that.</param>
internal sealed class RequestFolder(bool isSmall) : IDisposable
{
    private const UnixFileMode Private = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;
    private const string Memory = "/dev/shm";
    private const int MaxNameLength = 255;

    private readonly string _root = Path.GetFullPath(
        Path.Join(
            isSmall && Directory.Exists(Memory) ? Memory : Path.GetTempPath(),
            $"crux-request-{RandomNumberGenerator.GetHexString(32, lowercase: true)}"
        )
    );

    // Compose names a project after its folder, so that name must not be random.
    private string Files => Path.Join(_root, "project");

    public bool Has(string path) =>
        !path.Contains('\0', StringComparison.Ordinal)
        && path.Length > 0
        && $"{Path.GetFullPath(path)}/".StartsWith($"{Files}/", StringComparison.Ordinal)
        && Path.Exists(path);

    /// <summary>Returns the path.</summary>
    /// <exception cref="ApiFault">The name is not a plain relative path, or is taken.</exception>
    public async Task<string> AddAsync(string name, Stream content, bool isProgram, CancellationToken cancellationToken)
    {
        if (
            name.Length > MaxNameLength
            || name.Any(char.IsControl)
            || name.Split('/').Any(part => part is "" or "." or "..")
        )
            throw ApiFault.BadRequest(
                $"'{name}' can't name a file. Write a relative path of at most {MaxNameLength} characters, without '.' or '..'."
            );
        // 'crux publish' would build it, which runs whatever it says on this machine.
        if (name.EndsWith(".csproj", StringComparison.OrdinalIgnoreCase))
            throw ApiFault.BadRequest("The API builds nothing. Send the output of 'dotnet publish' as a tar archive.");
        var path = Path.Join(Files, name);
        if (Path.Exists(path) || HasFileAbove(path))
            throw ApiFault.BadRequest($"The request has '{name}' twice, or as both a file and a folder. Rename one.");
        Directory.CreateDirectory(_root, Private);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        await using var file = File.Create(path);
        await content.CopyToAsync(file, cancellationToken);
        if (isProgram)
            File.SetUnixFileMode(path, File.GetUnixFileMode(path) | UnixFileMode.UserExecute);
        return path;
    }

    /// <summary>Makes the paths in a command's output relative, as the caller named them.</summary>
    public string Shorten(string text) => text.Replace($"{Files}/", "", StringComparison.Ordinal);

    public void Dispose()
    {
        if (Directory.Exists(_root))
            Directory.Delete(_root, recursive: true);
    }

    private bool HasFileAbove(string path) =>
        Path.GetDirectoryName(path) is { } parent && parent != Files && (File.Exists(parent) || HasFileAbove(parent));
}
