using System.Text;
using Crux.Khan.Model;

namespace Crux.Khan.Tests;

public sealed class ParserTests
{
    public const string Everything = """
        # Every form that this version supports.
        let edge = label(edge) and cores >= 4 # a set

        run galumph2 x3
        run ntp2_4 on all
        run cache1 x(size(edge) - 1) where edge apart rack
        run agent1 on nodes(cache1)
        run api3 x4 where not nodes(db3) after 2 of db3 at most 1m, 50% of cache1
        run worker1 x10% min 2 where name ~ "w-*" and (zone == "a" or zone in ["b", "c"]) prefer disk == "nvme" (50), near cache1 (-20)

        run web1 x2 apart node {
          exec "/usr/bin/python3" "-m" "http.server" "${port.http}"
          port http        # chosen by the node
          port https = 443 # fixed
          check http "/" on http every 5s
          env MODE = "production"
          cpu 0.5
          memory 128MiB
          restart on-failure
          stop within 30s
        }
        run ledger1 { exclusive }

        """;

    public static Service One(string text)
    {
        var list = KhanList.Read(text);
        Assert.Empty(list.Errors);
        return Assert.Single(list.Services);
    }

    [Fact]
    public void The_two_restart_lines_stand_together_and_each_only_once()
    {
        var program = One("run a1 {\nrestart on-failure\nrestart unhealthy for 30s\ndisk 10GiB\nwatch 0s\n}").Program;
        Assert.Equal(
            (RestartRule.OnFailure, TimeSpan.FromSeconds(30)),
            (program.Restart, program.RestartUnhealthyAfter)
        );
        Assert.Equal((10L << 30, TimeSpan.Zero), (program.DiskBytes, program.Update.Watch));

        var twice = KhanList.Read("run a1 {\nrestart unhealthy for 1s\nrestart unhealthy for 2s\n}");
        Assert.Equal("The block already has 'restart unhealthy'.", Assert.Single(twice.Errors).Message);
        Assert.Contains(
            "restart unhealthy for 30s",
            $"{Assert.Single(KhanList.Read("run a1 { restart unhealthy 30s }").Errors)}"
        );
    }

    [Fact]
    public void Every_supported_form_is_read()
    {
        var list = KhanList.Read(Everything);
        Assert.Empty(list.Errors);
        var services = list.Services.ToDictionary(service => service.Name);
        Assert.Equal(8, services.Count);
        Assert.Equal("ntp2_4", services["ntp2"].Instance!.ToString());
        Assert.Equal(
            [new("db3", 2, false) { Limit = TimeSpan.FromMinutes(1) }, new("cache1", 50, true)],
            services["api3"].After
        );
        Assert.Equal([50, -20], services["worker1"].Preferences.Select(preference => preference.Weight));
        Assert.Equal(
            ["name ~ \"w-*\"", "zone == \"a\" or zone in [\"b\", \"c\"]"],
            services["worker1"].Where.Select(set => set.Text)
        );
        Assert.True(services["ledger1"].Program.IsExclusive);
        var web = services["web1"].Program;
        Assert.Equal(
            ("/usr/bin/python3", 500, 128L << 20, RestartRule.OnFailure, 30.0),
            (web.Executable, web.CpuMillis, web.MemoryBytes, web.Restart, web.StopWithin.TotalSeconds)
        );
        Assert.Equal([("port.http", true)], web.Arguments[2].Parts);
        Assert.Equal([("http", 0), ("https", 443)], web.Ports);
        Assert.Equal(
            ("http", "http", "/", 5.0),
            (web.Check!.Kind, web.Check.Port, web.Check.Path, web.Check.Period.TotalSeconds)
        );
    }

    [Theory]
    [InlineData("128M")]
    [InlineData("128Mi")]
    [InlineData("128MiB")]
    [InlineData("128MB")]
    [InlineData("128 mb")]
    [InlineData("0.125G")]
    public void Every_spelling_of_a_size_means_the_same(string size) =>
        Assert.Equal(128L << 20, One($"run a1 {{ memory {size} }}").Program.MemoryBytes);

    [Theory]
    [InlineData("30s")]
    [InlineData("30 s")]
    [InlineData("0.5m")]
    [InlineData("29s1000ms")]
    [InlineData("00:00:30")]
    public void Every_spelling_of_a_duration_means_the_same(string text) =>
        Assert.Equal(30, One($"run a1 {{ stop within {text} }}").Program.StopWithin.TotalSeconds);

    [Fact]
    public void A_file_as_editors_save_it_reads_like_a_clean_one()
    {
        byte[][] files =
        [
            [.. Encoding.UTF8.Preamble, .. Encoding.UTF8.GetBytes(Everything)],
            [.. Encoding.Unicode.Preamble, .. Encoding.Unicode.GetBytes(Everything)],
            Encoding.UTF8.GetBytes(Everything.Replace("\n", "\r\n")),
            Encoding.UTF8.GetBytes(Everything.Replace('\n', '\r')),
            Encoding.UTF8.GetBytes(Everything.Replace(' ', '\t')),
            Encoding.UTF8.GetBytes(Everything.Replace(' ', '\u00A0')),
            Encoding.UTF8.GetBytes(Everything.TrimEnd()),
        ];
        foreach (var file in files)
        {
            Assert.True(KhanText.TryDecode(file, out var text, out var problem), problem);
            Assert.Equal(
                KhanList.Read(Everything).Services.SelectMany(it => it.Lines),
                KhanList.Read(text).Services.SelectMany(it => it.Lines)
            );
        }
    }

    [Fact]
    public void A_file_in_another_encoding_is_refused_by_name()
    {
        Assert.False(KhanText.TryDecode(Encoding.Latin1.GetBytes("run a1\n# café x\n"), out _, out var problem));
        Assert.Contains("line 2 is not UTF-8", problem);
        Assert.False(KhanText.TryDecode(Encoding.Unicode.GetBytes("run a1"), out _, out problem));
        Assert.Contains("UTF-16", problem);
    }

    [Fact]
    public void All_errors_are_reported_at_once_with_place_caret_and_suggestion()
    {
        const string Text =
            "run web1 wehre edge {\n  memroy 1G\n  cpu 1\n  env A = \"${port.htpp}\"\n  port http\n}\nrun db1 where edeg\nlet edge = all\n";
        var errors = KhanList.Read(Text).Errors;
        Assert.Equal(
            [
                (1, 10, "Did you mean 'where'?"),
                (2, 3, "Did you mean 'memory'?"),
                (4, 19, "Did you mean 'http'?"),
                (7, 15, "Did you mean 'edge'?"),
            ],
            errors.Select(error => (error.Line, error.Column, error.Suggestion))
        );
        Assert.Equal(
            "shop.khan:7:15: No set is called 'edeg'.\n  7 | run db1 where edeg\n    |               ^^^^\n  Did you mean 'edge'?",
            errors[3].Render("shop.khan", Text)
        );
    }

    [Theory]
    [InlineData("run a1 { envoy a1 }", "its own envoy")]
    [InlineData("run a1 { envoy e1 sets a, }", "a key of the manifest")]
    [InlineData("run a1\nrun a1_2", "already runs 'a1'")]
    [InlineData("run a1 { update 50%, 25% }", "adds no instance")]
    [InlineData("run a1 { update 1, canary 2 }", "Only the first step")]
    [InlineData("run a1 { update 0 }", "can't be a count")]
    [InlineData("run a1_2 { follow }", "can't follow")]
    [InlineData("run a1 { args \"${secret.key}\" }", "can read a command line")]
    [InlineData("run a1 { env A = \"${manifest.}\" }", "no valid key")]
    [InlineData("run a1 on manifest.nodes", "not a set of nodes")]
    [InlineData("run a1 x2 on all", "takes no count")]
    [InlineData("run a1 x2 { exclusive }", "only one instance")]
    [InlineData("run a1 after b1\nrun b1 after a1", "a1 -> b1 -> a1")]
    [InlineData("run a1 where not nodes(a1)", "a1 -> a1")]
    [InlineData("let a = b or b\nlet b = a or a\nrun a1 on a", "defined by itself")]
    [InlineData("run a1 {\n  cpu 1\nrun b1", "not closed")]
    [InlineData("run a1 { exec \"/bin/ls -l\" }", "No shell splits")]
    [InlineData("run a1 { exec \"../x\" }", "can't be a program")]
    [InlineData("run a1 {\nexec \"/bin/ls\n}", "no closing quote")]
    [InlineData("run a1 { memory 128 }", "not a size")]
    [InlineData("run a1 where zone = \"a\"", "does not compare")]
    [InlineData("run a1 x100001", "can't be a count")]
    [InlineData("run crux.steward", "can't be the name")]
    [InlineData("let a = all\n{ cpu 1 }", "Only a 'run' statement")]
    [InlineData("}", "Expected 'run', 'once', 'every' or 'let'")]
    public void A_mistake_is_named(string text, string expected) =>
        Assert.Contains(expected, Assert.Single(KhanList.Read(text).Errors).Message);

    [Fact]
    public void Lists_beyond_the_limits_are_refused()
    {
        string[] lists =
        [
            "run a1 where " + new string('(', 100_000),
            "run a1 where " + string.Concat(Enumerable.Repeat("not ", 50_000)) + "all",
            "run a1 x(1" + string.Concat(Enumerable.Repeat("+1", 100_000)) + ")",
            "let s0 = all\n"
                + string.Concat(Enumerable.Range(1, 5_000).Select(i => $"let s{i} = s{i - 1} or s{i - 1}\n")),
        ];
        Assert.All(lists, text => Assert.Contains("deep", Assert.Single(KhanList.Read(text).Errors).Message));
        Assert.Contains("256 KiB", Assert.Single(KhanList.Read(new string(' ', 300_000)).Errors).Message);
        Assert.Contains(
            "at most 1000",
            Assert
                .Single(KhanList.Read(string.Concat(Enumerable.Range(0, 1_001).Select(i => $"run s{i}\n"))).Errors)
                .Message
        );
        Assert.Equal(KhanList.MaxErrors, KhanList.Read(string.Concat(Enumerable.Repeat("?\n", 100_000))).Errors.Count);
    }

    [Fact]
    public void Formatting_changes_only_white_space()
    {
        Assert.Equal(Everything, KhanFormatter.Format(Everything));
        Assert.Equal(
            "run a1 x(size(all) - 1) where z in [\"a  b\", 2] {\n  # why\n  cpu 1\n\n  port p\n}\n",
            KhanFormatter.Format(
                "\n\n  run\ta1 x ( size ( all )-1 ) where z in[\"a  b\" ,2]{\r\n# why  \ncpu   1\n\n\n     port p\n  }"
            )
        );
    }
}
