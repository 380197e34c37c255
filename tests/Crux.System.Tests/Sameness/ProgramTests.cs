namespace Crux.System.Tests.Sameness;

/// <summary>Runs real programs from ordinary Compose files, under Docker and under Crux.</summary>
public sealed class ProgramTests
{
    [Fact]
    public async Task Redis_takes_its_password_from_the_env_file_leaves_root_and_keeps_its_data()
    {
        const string Expected = """
            NOAUTH
            killed restarted started
            /data/appendonlydir 999 755
            redis-server 999
            """;

        var reports = await ProgramStory.RunAsync("redis", "redis", ("redis", ProgramImages.Redis));

        AssertBoth(Expected, reports);
    }

    [Fact]
    [Trait("Length", "Long")]
    public async Task PostgreSQL_accepts_its_bound_key_runs_its_init_script_and_keeps_its_data()
    {
        const string Expected = """
            password authentication failed
            init killed restarted started
            /var/lib/postgresql/data 999 700
            /var/lib/postgresql/server.key 999 600
            postgres 999
            """;

        var reports = await ProgramStory.RunAsync("postgres", "db", ("postgres", ProgramImages.Postgres));

        AssertBoth(Expected, reports);
    }

    [Fact]
    [Trait("Length", "Long")]
    public async Task MariaDB_makes_its_user_runs_its_init_script_and_keeps_its_data()
    {
        const string Expected = """
            Access denied
            init killed restarted started
            READ-COMMITTED
            /var/lib/mysql/shop 999 700
            mariadbd 999
            """;

        var reports = await ProgramStory.RunAsync("mariadb", "db", ("mariadb", UnpackedImages.MariaDb));

        AssertBoth(Expected, reports);
    }

    [Fact]
    [Trait("Length", "Long")]
    public async Task Nginx_still_reaches_PHP_by_name_after_that_has_been_restarted_and_killed()
    {
        const string Expected = """
            static
            killed restarted started
            hello from 33
            php-fpm 0
            """;

        var reports = await ProgramStory.RunAsync(
            "php",
            "php",
            ("nginx", ProgramImages.Nginx),
            ("php", UnpackedImages.Php)
        );

        AssertBoth(Expected, reports);
    }

    [Fact]
    [Trait("Length", "Long")]
    public async Task S6_has_pid_1_and_supervises_a_server_that_runs_as_the_chosen_user()
    {
        const string Expected = """
            killed restarted started
            /config/appendonlydir 1000 755
            s6-svscan 0
            """;

        var reports = await ProgramStory.RunAsync("s6", "app", ("s6", UnpackedImages.S6));

        AssertBoth(Expected, reports);
    }

    private static void AssertBoth(string expected, (string Docker, string Crux) reports)
    {
        Assert.Equal(expected, reports.Docker.TrimEnd());
        Assert.Equal(expected, reports.Crux.TrimEnd());
    }
}
