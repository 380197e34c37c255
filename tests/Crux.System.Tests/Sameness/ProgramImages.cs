using System.Text.Json;
using Crux.System.Tests.Lab;

namespace Crux.System.Tests.Sameness;

/// <summary>Builds images of Debian's programs that start as the public ones do: as root, and then as their user.</summary>
/// <remarks>Each method writes an OCI layout into the given folder.</remarks>
internal static class ProgramImages
{
    public const string SearchPath = "PATH=/usr/sbin:/usr/bin:/bin";

    public static void Redis(string folder)
    {
        var settings = new
        {
            Entrypoint = (string[])["/entrypoint"],
            Cmd = (string[])["redis-server"],
            Env = (string[])[SearchPath],
            WorkingDir = "/data",
            Volumes = Volume("/data"),
        };
        Build(folder, settings, ("redis", 999), ["data"], [.. Entrypoint("redis"), .. RedisFiles()]);
    }

    public static void Postgres(string folder)
    {
        const string Data = "/var/lib/postgresql/data";
        var settings = new
        {
            Entrypoint = (string[])["/entrypoint"],
            Cmd = (string[])["postgres"],
            Env = (string[])[$"{SearchPath}:{DebianImages.PostgresRoot}/bin", $"PGDATA={Data}"],
            Volumes = Volume(Data),
            StopSignal = "SIGINT",
        };
        string[] files = [.. Entrypoint("postgres"), .. DebianImages.PostgresFiles("pg_ctl", "pg_isready")];
        Build(folder, settings, ("postgres", 999), [Data[1..], "var/run/postgresql"], files);
    }

    public static void Nginx(string folder)
    {
        const string Configuration = """
            user nginx;
            pid /run/nginx.pid;
            error_log /var/log/nginx/error.log notice;
            events {}
            http { access_log /var/log/nginx/access.log; include /etc/nginx/conf.d/*.conf; }
            """;
        var settings = new
        {
            Cmd = (string[])["nginx", "-g", "daemon off;"],
            Env = (string[])[SearchPath],
            StopSignal = "SIGQUIT",
        };
        string[] files =
        [
            .. DebianImages.WithLibraries("/usr/sbin/nginx"),
            $"etc/nginx/nginx.conf = {Configuration}",
            "var/log/nginx/access.log -> /dev/stdout",
            "var/log/nginx/error.log -> /dev/stderr",
        ];
        Build(folder, settings, ("nginx", 101), ["var/lib/nginx"], files);
    }

    public static IEnumerable<string> RedisFiles() =>
        DebianImages.WithLibraries("/usr/bin/redis-server", "/usr/bin/redis-cli");

    public static string[] Entrypoint(string name) =>
        [
            $"entrypoint < {Programs.Root}/tests/Crux.System.Tests/Sameness/Entrypoints/{name}.sh",
            .. DebianImages.WithLibraries("/usr/bin/setpriv"),
        ];

    public static Dictionary<string, object> Volume(string path) => new() { [path] = new { } };

    public static void Build(string folder, object settings, (string Name, int Id) user, string[] owned, string[] files)
    {
        string[] accounts =
        [
            $"etc/passwd = root:x:0:0::/root:/bin/sh\n{user.Name}:x:{user.Id}:{user.Id}::/:/bin/sh",
            $"etc/group = root:x:0:\n{user.Name}:x:{user.Id}:",
            "etc/nsswitch.conf = passwd: files\ngroup: files\nhosts: files dns",
        ];
        string[][] layers =
        [
            [.. files.Distinct(), .. accounts, "run/"],
        ];
        _ = new TestImage(
            folder,
            JsonSerializer.Serialize(settings),
            layers,
            topLayer: TestImage.Folders(user.Id, owned)
        );
    }
}
