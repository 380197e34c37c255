using System.Diagnostics;
using System.Text.RegularExpressions;

namespace Crux.System.Tests.Lab;

/// <summary>Builds images from the Debian packages on this machine. Like the public images, they know nothing of Crux.</summary>
internal static partial class DebianImages
{
    [GeneratedRegex(@"(/\S+) \(0x")]
    private static partial Regex Library { get; }

    public static string PostgresRoot =>
        Directory
            .GetDirectories("/usr/lib/postgresql")
            .Order(StringComparer.Ordinal)
            .Last(it => File.Exists($"{it}/bin/initdb"));

    /// <summary>It starts as root and listens on port 80. <c>/</c> names its host, <c>/me</c> the client, and <c>/peer</c> asks the host "peer".</summary>
    public static TestImage Nginx(string folder)
    {
        const string Settings = """
            user app; pid /run/nginx.pid; error_log stderr; events {}
            http { access_log off; server { listen 80;
              location / { return 200 "$hostname\n"; }
              location /me { return 200 "$remote_addr\n"; }
              location /peer { resolver 127.0.0.11 ipv6=off; set $to peer; proxy_pass http://$to/; }
            } }
            """;
        string[] files =
        [
            .. WithLibraries("/usr/sbin/nginx"),
            "run/",
            "var/lib/nginx/",
            "var/log/nginx/",
            $"etc/nginx/nginx.conf = {Settings}",
        ];
        return new(folder, """{"Cmd":["/usr/sbin/nginx","-g","daemon off;"],"StopSignal":"SIGQUIT"}""", [files]);
    }

    /// <summary>It listens on port 5432, trusts 127.0.0.1, and asks all others for the password "pear". It has psql too.</summary>
    public static TestImage Postgres(string folder)
    {
        var root = PostgresRoot;
        const string Script = """
            #!/bin/sh -e
            cd "${DATA:-/crux/work}"; echo pear >password
            [ -d db ] || { initdb -N -U postgres --pwfile password -A trust --no-locale db; echo 'host all all all scram-sha-256' >>db/pg_hba.conf; }
            exec postgres -D db -c listen_addresses='*' -c unix_socket_directories=
            """;
        string[] files = [.. PostgresFiles(), $"start = {Script}"];
        return new(
            folder,
            $$"""{"User":"app","Cmd":["/start"],"StopSignal":"SIGINT","Env":["PATH={{root}}/bin:/bin"]}""",
            [files],
            topLayer: PostgresFolders()
        );
    }

    /// <summary>As in the public image, the folder for the data belongs to the server's user.</summary>
    public static byte[] PostgresFolders() => TestImage.Folders(user: 70, "var/lib/postgresql/data");

    /// <summary>It serves <c>/www</c> on port 8000, with CGI, and has psql, redis-cli and redis-server.</summary>
    public static TestImage Application(string folder, params string[] files)
    {
        var psql = Directory
            .GetDirectories("/usr/lib/postgresql")
            .Order(StringComparer.Ordinal)
            .Select(it => $"{it}/bin/psql")
            .Last(File.Exists);
        var run =
            $$$"""{"Volumes":{"/seed":{}},"Cmd":["/bin/sh","-c","trap exit TERM; httpd -f -p 8000 -h /www & wait"],"Env":["PATH={{{Path.GetDirectoryName(psql)}}}:/usr/bin:/bin"]}""";
        return new(
            folder,
            run,
            [
                [.. WithLibraries(psql, "/usr/bin/redis-cli", "/usr/bin/redis-server")],
                files,
            ]
        );
    }

    /// <summary>The server, initdb, psql and the named programs, with all that they need.</summary>
    public static IEnumerable<string> PostgresFiles(params string[] more)
    {
        var root = PostgresRoot;
        string[] programs =
        [
            "bin/initdb",
            "bin/postgres",
            "bin/psql",
            "lib/plpgsql.so",
            "lib/dict_snowball.so",
            .. more.Select(name => $"bin/{name}"),
        ];
        var shared = Directory
            .EnumerateFiles(
                root.Replace("/lib/", "/share/", StringComparison.Ordinal),
                "*",
                SearchOption.AllDirectories
            )
            .Where(path =>
                !path.Contains("/man/", StringComparison.Ordinal)
                && File.Exists(File.ResolveLinkTarget(path, true)?.FullName ?? path)
            );
        return [.. WithLibraries([.. programs.Select(name => $"{root}/{name}")]), .. shared.Select(Entry)];
    }

    /// <summary>Python with psycopg2, as <c>python</c> and <c>python3</c>.</summary>
    public static IEnumerable<string> PythonFiles()
    {
        var python = File.ResolveLinkTarget("/usr/bin/python3", returnFinalTarget: true)!.FullName;
        var modules = new[] { $"/usr/lib/{Path.GetFileName(python)}", "/usr/lib/python3/dist-packages/psycopg2" }
            .SelectMany(root => Directory.EnumerateFiles(root, "*", SearchOption.AllDirectories))
            .Where(path =>
                Path.GetExtension(path) is ".py" or ".so" && !path.Contains("/config-", StringComparison.Ordinal)
            )
            .Where(path => new FileInfo(path).LinkTarget is null)
            .ToList();
        string[] programs = [python, .. modules.Where(path => path.EndsWith(".so", StringComparison.Ordinal))];
        var files = WithLibraries(programs).Union(modules.Select(Entry));
        return [.. files, $"usr/bin/python -> {python}", $"usr/bin/python3 -> {python}"];
    }

    public static string Entry(string path) => $"{path[1..]} < {path}";

    public static IEnumerable<string> WithLibraries(params string[] programs)
    {
        using var ldd = Process.Start(new ProcessStartInfo("ldd", programs) { RedirectStandardOutput = true })!;
        return programs
            .Union(Library.Matches(ldd.StandardOutput.ReadToEnd()).Select(match => match.Groups[1].Value))
            .Select(Entry);
    }
}
