using System.Diagnostics;

namespace Crux.Pastiche.Tests;

/// <summary>A tmpfs of 8 MiB, or another size, over a directory, which a test can fill.</summary>
internal sealed class SmallDisk : IDisposable
{
    private readonly string _path;

    public SmallDisk(string path, string size = "8m")
    {
        _path = Directory.CreateDirectory(path).FullName;
        Run("mount", "-t", "tmpfs", "-o", $"size={size}", "crux-full", _path);
    }

    private string Filler => Path.Join(_path, "filler");

    public void Fill(int leftBytes = 0) =>
        File.WriteAllBytes(Filler, new byte[new DriveInfo(_path).AvailableFreeSpace - leftBytes]);

    public void Free() => File.Delete(Filler);

    public void Dispose() => Run("umount", "--lazy", _path);

    private static void Run(string program, params string[] arguments)
    {
        using var process = Process.Start(program, arguments);
        process.WaitForExit();
        Assert.True(process.ExitCode == 0, $"{program} failed. This test needs root, or 'unshare -Urm'.");
    }
}
