using Crux.Khan.Model;

namespace Crux.Khan.Tests;

/// <summary><c>scale</c> and <c>sleep</c>.</summary>
public sealed class LoadTests
{
    private const string List = """
        run api1 min 2 max 20 {
          cpu 0.5
          scale by cpu 70%
          scale down after 1m
        }
        run preview1 min 0 max 3 {
          port http
          route "preview.example"
          scale by requests 20
          sleep after 10m
        }
        run wiki1 {
          network private
          port web = 80
          volume pages
          route "wiki.example"
          sleep after 1h
        }

        """;

    [Fact]
    public void The_lines_give_the_rule_and_keep_their_form()
    {
        var services = KhanList.Read(List).Services;

        Assert.Equal(new LoadRule { CpuPercent = 70, DownAfter = TimeSpan.FromMinutes(1) }, services[0].Program.Load);
        Assert.Equal(new LoadRule { Requests = 20, SleepAfter = TimeSpan.FromMinutes(10) }, services[1].Program.Load);
        Assert.Equal([false, true, true], services.Select(it => it.Sleeps));
        Assert.Equal([false, false, true], services.Select(it => it.IsSingle));
        Assert.Equal(List, KhanFormatter.Format(List));
    }

    [Theory]
    [InlineData("70%", "70", "Expected '%'")]
    [InlineData("70%", "95%", "from 1 to 90")]
    [InlineData("by cpu 70%", "by memory 70%", "'cpu' or 'requests'")]
    [InlineData("down after 1m", "by cpu 50%", "already has 'scale by cpu'")]
    [InlineData("scale by cpu 70%", "", "no effect without 'scale by'")]
    [InlineData("cpu 0.5", "", "needs a 'cpu' line")]
    [InlineData("cpu 0.5", "cpu 0.5\nvolume data", "data of its own")]
    [InlineData("cpu 0.5", "cpu 0.5\nscale by requests 5", "requests of a route")]
    [InlineData("run api1", "volume logs\nrun log1 beside api1 { mount logs }\nrun api1", "data of its own")]
    [InlineData("run api1", "run log1 beside api1 { scale by cpu 5% }\nrun api1", "A sidecar has no 'scale'")]
    [InlineData("run api1", "once api1", "it is a job")]
    [InlineData("min 2 max 20 {", "max 20 {\nexclusive", "it is exclusive")]
    [InlineData("min 2 max 20", "min 2", "no 'max'")]
    [InlineData("min 2 max 20", "x3 max 20", "it has a count")]
    [InlineData("min 2 max 20", "on all", "each node of a set")]
    [InlineData("min 0", "min 1", "it has 'min 1'")]
    [InlineData("10m", "500ms", "from 1s to 30d")]
    [InlineData("run wiki1", "run wiki1 x50%", "depends on the nodes")]
    [InlineData("route \"wiki.example\"", "", "only a request through a route")]
    [InlineData("= 80", "= 80 publish 8080", "published port")]
    [InlineData(
        "run wiki1",
        "run php1 beside wiki1 {\nport p = 81\nroute \"php.example\"\n}\nrun wiki1",
        "to its sidecar"
    )]
    public void What_cannot_work_is_refused(string old, string text, string message)
    {
        var error = Assert.Single(KhanList.Read(List.Replace(old, text)).Errors);

        Assert.Contains(message, $"{error.Message} {error.Suggestion}");
    }

    [Fact]
    public void A_fixed_count_takes_the_place_of_the_scale_lines_of_that_service_alone()
    {
        var text = List.Replace("scale down after 1m\n}", "scale down after 1m } # the end");
        var edited = KhanList.Read(KhanEditor.SetCount(text, KhanList.Read(text).Services[0], 5)).Services;

        Assert.Equal(["run api1 x5 {", "cpu 0.5", "}"], edited[0].Lines);
        Assert.Equal(20, edited[1].Program.Load.Requests);
    }

    [Fact]
    public void A_statement_gets_a_fixed_count_apart_from_its_list_and_its_own_back_in_it()
    {
        var listed = KhanList.Read(List).Services;
        var scaled = KhanEditor.SetCount(List, listed[1], 5);
        var expected = KhanList.Read(scaled).Services[1];

        var alone = KhanEditor.WithCount(KhanList.Read(List, "team").Services[1], 5);
        Assert.Equal(expected.Lines, alone.Lines);
        Assert.Equal(
            (expected.Count, expected.Min, expected.Max, expected.Program.Load),
            (alone.Count, alone.Min, alone.Max, alone.Program.Load)
        );

        var restored = KhanList.Read(KhanEditor.Replace(scaled, expected, listed[1])).Services;
        Assert.Equal(listed.SelectMany(it => it.Lines), restored.SelectMany(it => it.Lines));
    }

    [Fact]
    public void Any_order_of_their_words_gives_errors_or_a_rule_that_a_count_can_replace()
    {
        string[] words =
        [
            "scale by cpu 7%",
            "scale by requests 2",
            "sleep after 1s",
            "scale",
            "down after 2m",
            "by",
            "%",
            "\n",
            "\n",
            "\n",
        ];
        var random = new Random(124);
        var valid = 0;
        for (var round = 0; round < 3_000; round++)
        {
            var text =
                $"run web1 max 4 {{\ncpu 1\nport p\nroute \"a.example\"\n{string.Join(' ', random.GetItems(words, 5))} }}";
            if (KhanList.Read(text).Services is not [var service])
                continue;
            valid++;
            var edited = Assert.Single(KhanList.Read(KhanEditor.SetCount(text, service, 2)).Services);
            Assert.Equal(new LoadRule { SleepAfter = service.Program.Load.SleepAfter }, edited.Program.Load);
        }
        Assert.InRange(valid, 50, 2_000);
    }
}
