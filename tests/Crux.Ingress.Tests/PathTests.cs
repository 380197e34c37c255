using Crux.Ingress.Serving;

namespace Crux.Ingress.Tests;

/// <summary>A service gets only paths that its route covers, however it reads them.</summary>
public sealed class PathTests
{
    private const string Refused = "400",
        Unrouted = "404";

    private static readonly RouteTable<string> Table = new([
        ("one.example", "/public", "public"),
        ("two.example", "", "root"),
        ("two.example", "/admin", "admin"),
        ("two.example", "/public/admin", "inner"),
        ("whole.example", "", "whole"),
        ("*.wild.example", "/public", "wild"),
    ]);

    [Theory]
    [InlineData("one.example", "/admin/../public/x?a=/../b", "public /public/x?a=/../b")]
    [InlineData("one.example", "/admin/%2e%2E/public/./x", "public /public/x")]
    [InlineData("one.example", "http://one.example/admin/../public/%252e%252e/x", "public /public/%252e%252e/x")]
    [InlineData("one.example", "/public/x/..", "public /public/")]
    [InlineData("one.example", "/public//../admin", "public /public/admin")]
    [InlineData("one.example", "/%70ublic/group%2Fproject//a;b", "public /%70ublic/group%2Fproject//a;b")]
    [InlineData("one.example", "/public/.well-known/a..b", "public /public/.well-known/a..b")]
    [InlineData("one.example", "/public/../admin", Unrouted)]
    [InlineData("one.example", "/../public", Refused)]
    [InlineData("one.example", "/public/..%2fadmin", Refused)]
    [InlineData("one.example", "/public/%2e%2e%5Cadmin", Refused)]
    [InlineData("one.example", @"/public/..\admin", Refused)]
    [InlineData("one.example", "/public/..;/admin", Refused)]
    [InlineData("one.example", "/public/..#", Refused)]
    [InlineData("one.example", "/public/.\t./admin", Refused)]
    [InlineData("a.wild.example", "/public/..%2Fadmin", Refused)]
    [InlineData("two.example", "//admin", Refused)]
    [InlineData("two.example", "/admin%2Fx", Refused)]
    [InlineData("two.example", "/admin;x/y", Refused)]
    [InlineData("two.example", "/public;x%2Fy/admin", Refused)]
    [InlineData("two.example", "//other", "root //other")]
    [InlineData("whole.example", "/fetch/..%2F..%2Fa//b", "whole /fetch/..%2F..%2Fa//b")]
    [InlineData("whole.example", "/debian/./Packages", "whole /debian/Packages")]
    [InlineData("whole.example", "http://whole.example?a", "whole /?a")]
    public void The_service_gets_the_path_that_was_judged_or_the_client_gets_400(
        string host,
        string target,
        string expected
    ) => Assert.Equal(expected, Decide(host, target));

    [Theory]
    [InlineData("one.example")]
    [InlineData("two.example")]
    public void Nginx_as_the_service_never_reads_a_path_of_another_route(string host)
    {
        string[] names =
        [
            "public",
            "public",
            "admin",
            "%61dmin",
            "x",
            "",
            ".",
            "..",
            "%2e",
            ".%2E",
            "%2e%2e",
            "%252e%252e",
            "..;",
        ];
        string[] slashes = ["/", "/", "/", "/", "/", "//", "%2F", "%2f", "\\", "%5c"];
        var random = new Random(115);
        var passed = 0;
        using var nginx = new Nginx();
        for (var i = 0; i < 5_000; i++)
        {
            var steps = Enumerable.Range(0, random.Next(5)).Select(_ => Pick(slashes) + Pick(names));
            var target = $"/{Pick(names)}{string.Concat(steps)}";
            if (Decide(host, target).Split(' ') is not [var route, var forwarded])
                continue;
            var read = nginx.Read(forwarded);
            Assert.True(
                read is not null && Table.Find(host, read) == route,
                $"{target} goes to {route}, which reads {read}."
            );
            passed++;
        }

        Assert.InRange(passed, 300, 4_500);

        string Pick(string[] words) => words[random.Next(words.Length)];
    }

    private static string Decide(string host, string target)
    {
        if (RequestPath.Read(target) is not { } path || Table.IsAmbiguous(host, path))
            return Refused;
        return Table.Find(host, path.Judged) is { } route ? $"{route} {path.Target}" : Unrouted;
    }
}
