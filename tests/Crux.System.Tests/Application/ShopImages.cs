using Crux.System.Tests.Lab;
using Crux.System.Tests.Sameness;

namespace Crux.System.Tests.Application;

/// <summary>The images of the shop's Compose file, made of Debian's programs.</summary>
internal static class ShopImages
{
    public static string Sources => Path.Combine(Programs.Root, "tests/Crux.System.Tests/Application");

    /// <summary>Each with its name on the registry, and what writes its OCI layout into a folder.</summary>
    public static IReadOnlyList<(string Tag, Action<string> Build)> All { get; } =
    [
        ("library/nginx:1.22", ProgramImages.Nginx),
        ("library/postgres:15", ProgramImages.Postgres),
        ("library/redis:7", ProgramImages.Redis),
        ("shop:1", folder => Application(folder, version: 1)),
        ("shop:2", folder => Application(folder, version: 2)),
    ];

    private static void Application(string folder, int version)
    {
        const string Settings =
            """{"Cmd":["python3","shop.py","serve"],"WorkingDir":"/app","Env":["PATH=/usr/bin:/bin"]}""";
        string[] system =
        [
            .. DebianImages.PythonFiles().Union(DebianImages.WithLibraries("/usr/bin/curl")),
            "etc/nsswitch.conf = passwd: files\ngroup: files\nhosts: files dns",
        ];
        _ = new TestImage(
            folder,
            Settings,
            [system, [$"app/shop.py < {Sources}/shop.py", $"version = {version}", "srv/static/", "srv/media/"]]
        );
    }
}
