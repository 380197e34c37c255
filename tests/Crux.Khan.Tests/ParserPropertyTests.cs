using Crux.Khan.Model;
using Crux.Khan.Planning;

namespace Crux.Khan.Tests;

public sealed class ParserPropertyTests
{
    private const string Sample =
        ParserTests.Everything
        + DockerSettingTests.List
        + """

            run shop4 x(manifest.copies + 1) where zone in manifest.zones or not cores < manifest.cores {
              env A = "${manifest.a:b} ${secret.c}"
              update canary 1 for 2m, 25%, all
              deadline 5m
              watch 30s
              disk 10GiB
              restart unhealthy for 30s
              follow
              network private
              join front as shop, "1st"
              join back
            }
            """;

    private static readonly string[] Pieces =
    [
        .. Sample.Split(' '),
        "\n",
        "\"",
        "\\",
        "${",
        "$${",
        "{",
        "}",
        "(",
        ")",
        "#",
        "\u001b",
        "\ud800",
        "99999999999",
        "1e9",
        "-",
        "x",
        "%",
    ];

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void A_damaged_list_gives_errors_that_can_be_shown_or_a_list_that_can_be_formatted_and_planned(int seed)
    {
        var random = new Random(seed);
        var (accepted, refused) = (0, 0);
        for (var round = 0; round < 2_000; round++)
        {
            var text = Sample;
            for (var edits = random.Next(1, 4); edits > 0; edits--)
            {
                var at = random.Next(text.Length);
                text = text.Remove(at, Math.Min(random.Next(6), text.Length - at))
                    .Insert(at, random.Next(2) == 0 ? "" : Pieces[random.Next(Pieces.Length)]);
            }
            var list = KhanList.Read(text);
            if (list.Errors.Count > 0)
            {
                refused++;
                Assert.All(list.Errors, error => Assert.Equal(3, error.Render("f", text).Count(char.IsControl)));
                continue;
            }
            accepted++;
            var formatted = KhanFormatter.Format(text);
            Assert.Equal(formatted, KhanFormatter.Format(formatted));
            Assert.Equal(
                list.Services.SelectMany(it => it.Lines),
                KhanList.Read(formatted).Services.SelectMany(it => it.Lines)
            );
            Assert.Equal(
                list.Services.Count,
                Planner
                    .Plan(
                        new PlanInput(
                            [
                                .. list.Services.Select(it =>
                                    new ManifestBinder(it, new Dictionary<string, string>()).BindPlacement()
                                ),
                            ],
                            PlannerTests.Nodes(3),
                            []
                        )
                    )
                    .Count
            );
        }
        Assert.True(accepted > 50 && refused > 50, $"{accepted} accepted, {refused} refused");
    }

    [Fact]
    public void Any_text_survives_quoting()
    {
        const string Alphabet = "ab$${}\"\\\n\r\t #;`'é";
        var random = new Random(3);
        for (var round = 0; round < 5_000; round++)
        {
            var text = new string(random.GetItems(Alphabet.AsSpan(), random.Next(8)));
            var parts = ParserTests.One($"run a1 {{ args {KhanText.Quote(text)} }}").Program.Arguments[0].Parts;
            Assert.DoesNotContain(parts, part => part.IsVariable);
            Assert.Equal(text, string.Concat(parts.Select(part => part.Text)));
        }
    }

    [Fact]
    public void A_duration_reads_the_same_in_both_spellings()
    {
        var random = new Random(4);
        for (var round = 0; round < 2_000; round++)
        {
            var expected = TimeSpan.FromMilliseconds(random.NextInt64(10_000_000_000));
            Assert.True(
                DurationText.TryParse(
                    $"{expected.Days}d{expected.Hours}h {expected.Minutes}m{expected.Seconds}s{expected.Milliseconds}ms",
                    out var units,
                    out _
                )
            );
            Assert.True(DurationText.TryParse(expected.ToString("c"), out var clock, out _));
            Assert.Equal((expected, expected), (units, clock));
            var noise = new string(random.GetItems("0123456789.:-msdh e".AsSpan(), random.Next(12)));
            Assert.True(
                DurationText.TryParse(noise, out var read, out var problem)
                    ? read >= TimeSpan.Zero
                    : problem.Contains(noise)
            );
        }
    }
}
