using System.Diagnostics;
using System.Text.RegularExpressions;

namespace Crux.System.Tests.Sameness;

/// <summary>The Debian packages that <c>./test --long</c> unpacks without installing them.</summary>
/// <remarks>Its methods return the entries of an image's layer, with the paths that an installation would have.</remarks>
internal static class UnpackedPackages
{
    private static string Root
    {
        get
        {
            var root = Environment.GetEnvironmentVariable("CRUX_TEST_SERVERS");
            Assert.SkipUnless(Directory.Exists(root), "MariaDB, PHP and s6 are missing. ./test --long unpacks them.");
            return root!;
        }
    }

    /// <param name="pattern">A file's name, which may have wildcards.</param>
    public static IEnumerable<string> Files(string folder, string pattern) => Find(folder, pattern).Select(Entry);

    /// <summary>The programs, and their libraries from the packages or else from this machine.</summary>
    public static IEnumerable<string> WithLibraries(string folder, params string[] patterns)
    {
        var programs = patterns.SelectMany(pattern => Find(folder, pattern)).ToList();
        var libraries = Directory.EnumerateDirectories(Root, "*-linux-gnu", SearchOption.AllDirectories);
        var start = new ProcessStartInfo("ldd", programs) { RedirectStandardOutput = true };
        start.Environment["LD_LIBRARY_PATH"] = string.Join(':', libraries);
        using var ldd = Process.Start(start)!;
        var needs = ldd.StandardOutput.ReadToEnd();
        Assert.DoesNotContain("not found", needs, StringComparison.Ordinal);
        return programs.Union(Regex.Matches(needs, @"(/\S+) \(0x").Select(it => it.Groups[1].Value)).Select(Entry);
    }

    private static string[] Find(string folder, string pattern) =>
        Directory.GetFiles(Path.Combine(Root, folder), pattern, SearchOption.AllDirectories);

    private static string Entry(string path) => $"{path.Replace(Root, "", StringComparison.Ordinal)[1..]} < {path}";
}
