using Crux.Khan.Syntax;

namespace Crux.Khan.Tests;

public sealed class CopiesTests
{
    private const string List = """
        volume static of web1 copies 2 size 5GiB {
          snapshot never
        }
        run db1 {
          volume data at "/var/lib/db" from image copies 2 size 50GiB
          mount static at "/srv/static"
        }
        """;

    [Theory]
    [InlineData("", 0)]
    [InlineData("copies 1", 0)]
    [InlineData("copies 2 size 50GiB", 50L << 30)]
    [InlineData("size 50 GB copies 2", 50L << 30)]
    [InlineData("Copies 2 Size 1.5g", 1536L << 20)]
    [InlineData("copies 2 size 100.2MiB", 101L << 20)]
    public void The_words_are_the_same_on_a_line_and_on_a_statement(string words, long bytes)
    {
        var list = KhanList.Read($"volume files {words}\nrun db1 {{ volume data at \"/d\" {words} }}");

        Assert.Empty(list.Errors);
        Assert.Equal(bytes, list.Volumes[0].ReplicatedBytes);
        Assert.Equal(bytes == 0 ? [] : [("data", bytes)], list.Services[0].Program.ReplicatedVolumes);
    }

    [Theory]
    [InlineData("volume a copies 3 size 1GiB", "one or two copies, not '3'")]
    [InlineData("volume a copies 0", "one or two copies")]
    [InlineData("volume a copies two", "Expected 1 or 2")]
    [InlineData("volume a copies 2", "needs a size")]
    [InlineData("volume a copies 2 size", "Expected a size")]
    [InlineData("volume a size 1GiB", "Write 'copies 2' before it")]
    [InlineData("volume a copies 1 size 1GiB", "Only a volume with two copies has a size")]
    [InlineData("volume a copies 2 size 50", "is not a size")]
    [InlineData("volume a copies 2 size 63MiB", "from 64MiB to 15TiB")]
    [InlineData("volume a copies 2 size 50TiB", "from 64MiB to 15TiB")]
    [InlineData("volume a copies 2 copies 2", "already has")]
    [InlineData("volume a copys 2", "Did you mean 'copies'?")]
    [InlineData("volume a { copies 2 size 1GiB }", "comes before the block")]
    [InlineData("volume a\nrun a1 { mount a copies 2 size 1GiB }", "volume a copies 2 size")]
    [InlineData("run a1 { copies 2 }", "belongs to a volume")]
    [InlineData("run a1 { volume a copies 2 size 1GiB at \"/a\" }", "come last")]
    [InlineData("run a1 { volume a }\nrun b1 beside a1 { volume a of a1 copies 2 size 1GiB }", "owns the volume")]
    public void A_mistake_is_named_with_what_to_write(string text, string part)
    {
        var error = KhanList.Read(text).Errors[0];

        Assert.Contains(part, $"{error.Message} {error.Suggestion}");
    }

    [Fact]
    public void A_damaged_list_gives_errors_or_sizes_that_can_be_written_again()
    {
        string[] pieces = [" copies ", " size ", "2", "1", "0", "9999", ".", "-", "GiB", "K", "{", "}", "\n", " ", ""];
        var random = new Random(120);
        var valid = 0;
        for (var run = 0; run < 2_000; run++)
        {
            var at = random.Next(List.Length);
            var text = List.Remove(at, Math.Min(random.Next(4), List.Length - at))
                .Insert(at, pieces[random.Next(pieces.Length)]);
            var list = KhanList.Read(text);
            var own = list.Services.SelectMany(it => it.Program.ReplicatedVolumes).Select(it => it.SizeBytes);
            foreach (var bytes in list.Volumes.Select(it => it.ReplicatedBytes).Where(it => it > 0).Concat(own))
            {
                var again = KhanList.Read($"volume a copies 2 size {CopiesParser.TextOf(bytes)}");
                Assert.Equal(bytes, again.Volumes.Single().ReplicatedBytes);
                valid++;
            }
        }

        Assert.InRange(valid, 100, 3_000);
    }
}
