using System.Text;
using Crux.Contracts.Instances;
using Crux.Picket.Tests.Lab;
using Crux.Placement.Logs;
using static Crux.Picket.Tests.Lab.PicketLab;
using static Crux.Picket.Tests.Lab.Specs;

namespace Crux.Picket.Tests;

public sealed class SecretMaskTests
{
    private const string Url = "postgres://shop:p%40ss-w0rd@db/shop";

    [Theory]
    [InlineData(Url, $"no route to {Url}.", "no route to [secret].")]
    [InlineData(Url, "password p@ss-w0rd or p%40ss-w0rd for shop", "password [secret] or [secret] for shop")]
    [InlineData("a b/c+d", "GET /?key=a%20b%2Fc%2Bd", "GET /?key=[secret]")]
    [InlineData("grüße\n", "grüßegrüße!", "[secret][secret]!")]
    [InlineData(
        "host=db user=app password=Yak8Marble sslmode=off",
        "app failed with Yak8Marble",
        "app failed with [secret]"
    )]
    [InlineData("abab", "xabababx", "x[secret]x")]
    [InlineData("{\r\n  first line\r\n  second line\r\n}", "{ second line }", "{ [secret] }")]
    [InlineData("UTC", "12:00 UTC", "12:00 UTC")]
    public void A_secret_is_masked_in_the_forms_that_programs_print(string secret, string printed, string shown) =>
        Assert.Equal(shown, SecretMask.Of(WithSecret(Sleeper("a"), secret)).Apply(printed));

    [Fact]
    public void No_secret_is_left_in_any_text()
    {
        var random = new Random(137);
        for (var round = 0; round < 2_000; round++)
        {
            var terms = Enumerable.Range(0, 3).Select(_ => random.GetString("ab", random.Next(4, 8))).ToList();
            var text = random.GetString("ab", 40);
            var mask = new SecretMask(terms);

            Assert.Equal(terms.Where(text.Contains).Distinct().Order(), mask.FindIn(text).Order());
            Assert.DoesNotContain(terms, mask.Apply(text).Contains);
        }
    }

    [Fact]
    public async Task A_failing_check_and_the_last_output_show_no_part_of_a_secret_at_which_they_are_cut()
    {
        await using var lab = await StartAsync();
        var checkedSpec = WithSecret(Sleeper("checked"), Url);
        checkedSpec.Check = new()
        {
            Kind = CheckKind.Exec,
            Command = { Text("/bin/sh"), Text("-c"), Text("printf '%0175d %s' 0 \"$SECRET\"; exit 1") },
        };
        await lab.Picket.StartAsync(checkedSpec, [], Cancel);
        var crashing = WithSecret(Once("crashed", "printf '%s %02025d' \"$SECRET\" 0; exit 1"), Url);

        Assert.EndsWith("0 [secret]", (await lab.WhenAsync("checked", it => it.Reason.Contains("000"))).Reason);
        Assert.StartsWith("[secret] 0", (await lab.RunAsync(crashing, InstancePhase.Failed)).LastOutput);
    }

    [Fact]
    public async Task Logs_are_masked_for_a_viewer_after_the_instance_and_its_launcher_have_gone()
    {
        await using var lab = await StartAsync();
        var archive = new LogArchive(Path.Combine(lab.Flock.Folder, "archive"), lab.Picket);
        // In two writes, which the launcher takes one by one.
        var spec = Script("web", "printf 'is %.5s' $SECRET; sleep 0.3; echo ${SECRET#?????}; exec sleep 600");
        await lab.RunAsync(WithSecret(spec, "open-sesame"));
        await UntilAsync(async () => await lab.LogAsync("web") == "is open-sesame\n", "the line");
        await lab.StopAsync("web");
        await lab.KillLauncherAsync();
        await lab.RunAsync(Sleeper("other"));

        Assert.Equal("is [secret]\n", await ReadAsync(isKnown: true, new(TailLines: 10)));
        await new ArchiveDriver(archive, lab.Picket, _ => "", TimeProvider.System).PassAsync(
            await lab.ListAsync(),
            Cancel
        );
        Assert.Equal("is [secret]\n", await ReadAsync(isKnown: false, new()));
        Assert.Equal("", await ReadAsync(isKnown: false, new() { Pattern = "open-s" }));
        Assert.Equal(
            "is open-sesame\n",
            await ReadAsync(isKnown: false, new() { Pattern = "open-s", ShowsSecrets = true })
        );

        async Task<string> ReadAsync(bool isKnown, LogQuery query) =>
            string.Concat(
                await archive
                    .ReadAsync("web", isKnown, query, Cancel)
                    .Select(chunk => Encoding.UTF8.GetString(chunk.Data.Span))
                    .ToListAsync(Cancel)
            );
    }

    private static InstanceSpec WithSecret(InstanceSpec spec, string value)
    {
        spec.Secrets.Add(new SecretUse { Name = "secret" });
        spec.WithVariable("SECRET", value).Environment[^1].Value.Parts[0].IsSecret = true;
        return spec;
    }
}
