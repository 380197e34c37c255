using Crux.System.Tests.Lab;

namespace Crux.System.Tests.Manual;

/// <summary>Take the place of the public images of the tutorial. They are made of this machine's Debian packages.</summary>
internal static class TutorialImages
{
    /// <summary>Like <c>postgres:17</c>, it creates a database with POSTGRES_PASSWORD in its volume, and trusts its own socket.</summary>
    public static TestImage Postgres(string folder)
    {
        const string Script = """
            #!/bin/sh -e
            if [ ! -e "$PGDATA/PG_VERSION" ]; then
              echo "$POSTGRES_PASSWORD" >/crux/work/password
              initdb -N -U postgres --pwfile /crux/work/password -A trust --no-locale
              echo 'host all all all scram-sha-256' >>"$PGDATA/pg_hba.conf"
            fi
            exec postgres -c listen_addresses='*' -c unix_socket_directories=/crux/work
            """;
        var root = DebianImages.PostgresRoot;
        var run = $$$"""
            {"User":"app","Cmd":["/start"],"StopSignal":"SIGINT","Volumes":{"/var/lib/postgresql/data":{}},
             "Env":["PATH={{{root}}}/bin:/bin","PGDATA=/var/lib/postgresql/data","PGHOST=/crux/work"]}
            """;
        return new(
            folder,
            run,
            [
                [.. DebianImages.PostgresFiles("pg_isready", "pg_dump"), $"start = {Script}"],
            ],
            topLayer: DebianImages.PostgresFolders()
        );
    }

    /// <summary>Python with psycopg2, so its <c>pip</c> has nothing to do.</summary>
    public static TestImage Python(string folder)
    {
        return new(
            folder,
            """{"Cmd":["python"],"Env":["PATH=/usr/bin:/bin"]}""",
            [
                [.. DebianImages.PythonFiles(), "usr/bin/pip = #!/bin/sh"],
            ]
        );
    }
}
