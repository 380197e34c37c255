using System.Text.Json;
using Crux.System.Tests.Lab;

namespace Crux.System.Tests.Sameness;

/// <summary>Builds images of Debian's programs that start as the public ones do: as root, and then as their user.</summary>
/// <remarks>Each method writes an OCI layout into the given folder.</remarks>
internal static class ProgramImages
{
    private const string SearchPath = "PATH=/usr/sbin:/usr/bin:/bin";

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

    public static void MariaDb(string folder)
    {
        var settings = new
        {
            Entrypoint = (string[])["/entrypoint"],
            Cmd = (string[])["mariadbd"],
            Env = (string[])[SearchPath],
            Volumes = Volume("/var/lib/mysql"),
        };
        string[] files =
        [
            .. Entrypoint("mariadb"),
            .. UnpackedPackages.WithLibraries("usr/sbin", "mariadbd"),
            .. UnpackedPackages.WithLibraries("usr/bin", "mariadb", "my_print_defaults"),
            .. UnpackedPackages.Files("usr/bin", "mariadb-install-db"),
            .. UnpackedPackages.Files("usr/share", "*.sql"),
            .. UnpackedPackages.Files("usr/share", "errmsg.sys"),
            "etc/mysql/my.cnf = [mariadbd]\nskip-name-resolve",
        ];
        Build(folder, settings, ("mysql", 999), ["var/lib/mysql", "run/mysqld"], files);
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

    public static void Php(string folder)
    {
        const string Configuration = """
            [global]
            daemonize = no
            error_log = /proc/self/fd/2
            [www]
            user = www-data
            group = www-data
            listen = 9000
            pm = static
            pm.max_children = 2
            access.log = /proc/self/fd/2
            clear_env = no
            """;
        var settings = new
        {
            Cmd = (string[])["php-fpm", "--fpm-config", "/etc/php-fpm.conf"],
            Env = (string[])[SearchPath],
            StopSignal = "SIGQUIT",
        };
        // Debian's name for the program ends in its version.
        var program = UnpackedPackages.Files("usr/sbin", "php-fpm*").Single().Split(' ')[0];
        string[] files =
        [
            .. UnpackedPackages.WithLibraries("usr/sbin", "php-fpm*"),
            $"usr/sbin/php-fpm -> /{program}",
            $"etc/php-fpm.conf = {Configuration}",
            DebianImages.Entry("/usr/share/zoneinfo/UTC"),
        ];
        Build(folder, settings, ("www-data", 33), ["var/www/uploads"], files);
    }

    /// <summary>s6 has pid 1, and supervises Redis.</summary>
    public static void S6(string folder)
    {
        var settings = new
        {
            Entrypoint = (string[])["/entrypoint"],
            Env = (string[])[SearchPath],
            Volumes = Volume("/config"),
        };
        string[] files =
        [
            .. Entrypoint("s6"),
            .. RedisFiles(),
            .. UnpackedPackages.WithLibraries("usr/bin", "s6-*"),
            "etc/services.d/redis/run = #!/bin/sh\nexec s6-setuidgid abc redis-server --dir /config --appendonly yes",
        ];
        Build(folder, settings, ("abc", 911), ["config"], files);
    }

    private static IEnumerable<string> RedisFiles() =>
        DebianImages.WithLibraries("/usr/bin/redis-server", "/usr/bin/redis-cli");

    private static string[] Entrypoint(string name) =>
        [
            $"entrypoint < {ProbeImages.Sources}/Entrypoints/{name}.sh",
            .. DebianImages.WithLibraries("/usr/bin/setpriv"),
        ];

    private static Dictionary<string, object> Volume(string path) => new() { [path] = new { } };

    private static void Build(
        string folder,
        object settings,
        (string Name, int Id) user,
        string[] owned,
        string[] files
    )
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
