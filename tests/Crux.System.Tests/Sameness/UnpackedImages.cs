using Crux.System.Tests.Lab;
using static Crux.System.Tests.Sameness.ProgramImages;

namespace Crux.System.Tests.Sameness;

/// <summary>Like <see cref="ProgramImages"/>, for the programs of <see cref="UnpackedPackages"/>.</summary>
internal static class UnpackedImages
{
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
}
