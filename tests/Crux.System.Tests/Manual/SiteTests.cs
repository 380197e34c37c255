using System.Text.Json;
using System.Text.RegularExpressions;
using Crux.System.Tests.Lab;

namespace Crux.System.Tests.Manual;

public sealed partial class SiteTests
{
    [GeneratedRegex(
        """<(?<tag>a|link|script|img|iframe)\s[^>]*?\b(href|src)="(?<target>[^"]*)["]""",
        RegexOptions.ExplicitCapture
    )]
    private static partial Regex Reference { get; }

    [Fact]
    public async Task The_manual_builds_into_a_site_with_search_that_has_no_broken_link_and_needs_no_other_host()
    {
        using var folder = new LabDirectory();
        var site = folder.In("site");
        await using var build = LabProcess.Start(
            folder.FullName,
            "mkdocs",
            [
                "mkdocs",
                "build",
                "--strict",
                "--config-file",
                Path.Combine(Programs.Root, "mkdocs.yml"),
                "--site-dir",
                site,
            ]
        );
        Assert.True(
            await build.WaitForExitAsync(TimeSpan.FromMinutes(3), TestContext.Current.CancellationToken) == 0,
            build.Story
        );
        // mkdocs lists the pages that its menu lacks.
        Assert.DoesNotMatch(@"- (tutorial|guides|concepts|reference)/\S+\.md", build.Error);

        // The page for errors has links from the root of a server.
        var pages = Directory
            .GetFiles(site, "*.html", SearchOption.AllDirectories)
            .Where(path => Path.GetFileName(path) != "404.html")
            .ToDictionary(path => path, File.ReadAllText);
        var problems =
            from page in pages
            from reference in Reference.Matches(page.Value)
            let target = reference.Groups["target"].Value
            where
                target.Contains("//", StringComparison.Ordinal)
                    ? reference.Groups["tag"].Value != "a"
                    : !Leads(pages, page.Key, target)
            select $"{Path.GetRelativePath(site, page.Key)}: {target}";
        var broken = string.Join('\n', problems.Distinct());
        Assert.True(broken.Length == 0, broken);

        var index = JsonElement
            .Parse(File.ReadAllText(Path.Combine(site, "search", "search_index.json")))
            .GetProperty("docs");
        Assert.Contains(index.EnumerateArray(), entry =>
            entry.GetProperty("location").GetString() == "reference/commands/#node-drain"
        );
    }

    private static bool Leads(Dictionary<string, string> pages, string from, string target)
    {
        var parts = target.Split('#', 2);
        var path = parts[0].Length == 0 ? from : Path.GetFullPath(parts[0], Path.GetDirectoryName(from)!);
        if (Directory.Exists(path))
            path = Path.Combine(path, "index.html");
        return parts is [_, { Length: > 0 } anchor]
            ? pages.TryGetValue(path, out var page) && page.Contains($"id=\"{anchor}\"", StringComparison.Ordinal)
            : File.Exists(path);
    }
}
