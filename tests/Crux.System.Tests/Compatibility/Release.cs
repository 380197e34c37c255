using Crux.System.Tests.Lab;

namespace Crux.System.Tests.Compatibility;

/// <summary>The daemon and the CLI of one release.</summary>
internal sealed record Release(string Fulcrum, string Cli)
{
    /// <summary>The commit of the last release. <c>./test --long</c> names it too, and builds it before any test runs.</summary>
    private const string OldCommit = "5cb88fe7";

    public static Release Today => new(Programs.Fulcrum, Programs.CruxCli);

    /// <summary>The last release, 0.3.0.</summary>
    /// <exception cref="FileNotFoundException">It isn't built; the message says how to build it.</exception>
    public static Release Old => new(FindOld("fulcrum"), FindOld("crux"));

    private static string FindOld(string program)
    {
        var path = Path.Combine(Programs.Root, "artifacts", "released", OldCommit, program, program);
        return File.Exists(path)
            ? path
            : throw new FileNotFoundException($"{path} is not there. Build it: tests/build-release {OldCommit}");
    }
}
