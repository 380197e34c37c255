using Crux.Khan.Model;

namespace Crux.Khan.Tests;

/// <summary>Jobs, images, volumes, files and <c>uses</c>.</summary>
public sealed class ResourceTests
{
    private const string List = """
        every "0 2 * * *" in "Europe/Berlin" run backup1 x2 {
          image "registry.example/db:17"
          exec "/bin/dump" "${volume.data}"
          volume data at "/var/lib/db/"
          file "./etc/a.conf" from "a.in"
          on change signal sighup
          uses web1 as 127.0.0.1:8080
          retry 3
          deadline 1h
        }

        """;

    private static readonly Service Job = KhanList.Read(List).Services[0];

    [Fact]
    public void All_settings_are_read_and_formatted()
    {
        Assert.Equal(new Schedule("0 2 * * *", "Europe/Berlin"), Job.Schedule);
        Assert.True(
            Job.Program
                is {
                    IsJob: true,
                    IsInstalled: false,
                    Retries: 3,
                    ChangeSignal: 1,
                    RunLimit.TotalHours: 1,
                    Volumes: [("data", "/var/lib/db")],
                    Files: [("etc/a.conf", "a.in", null)],
                    Uses: [("web1", { Port: 8080 })]
                }
        );
        Assert.Equal(List, KhanFormatter.Format(List));
    }

    [Theory]
    [InlineData("0 2 *", "0 25 *", "Hours")]
    [InlineData("0 2 * *", "0 2 30 2", "No day has that date")]
    [InlineData("0 2 * * *", "", "not valid")]
    [InlineData("0 2", "H 2", "not valid")]
    [InlineData(":17", "@sha256:abc", "digest is malformed")]
    [InlineData("registry", "-registry", "not an image")]
    [InlineData("volume.data", "volume.date", "declares no volume")]
    [InlineData("./etc", "../etc", "can't be used as a path")]
    [InlineData("a.in", "../a.in", "can't be used as a path")]
    [InlineData("a.in", "/etc/a.in", "in the list's folder")]
    [InlineData("retry 3", "file \"etc\" from \"b\"", "conflicts")]
    [InlineData("retry 3", "port http = 8080", "already uses port 8080")]
    [InlineData("retry 3", "restart always", "A job has no")]
    [InlineData("retry 3", "watch 5s", "A job has no")]
    [InlineData("retry 3", "disk 10", "is not a size")]
    [InlineData("sighup", "KILL", "Expected a signal")]
    [InlineData("127.0.0.1", "10.0.0.1", "can't be the address")]
    public void A_mistake_gives_one_message(string right, string wrong, string message) =>
        Assert.Contains(
            message,
            Assert.Single(KhanList.Read(List.Replace(right, wrong, StringComparison.Ordinal)).Errors).Message,
            StringComparison.Ordinal
        );

    [Fact]
    public void A_template_names_its_unknown_variables_with_their_place()
    {
        var errors = FileTemplate
            .Read("$host $${HOME} ${secret.a}\n  ${volume.date}\n${each.a1} ${each.b1}\n${dir", Job)
            .Errors;
        Assert.Equal([(2, 3), (3, 12), (4, 1)], errors.Select(error => (error.Line, error.Column)));
        Assert.Equal("Did you mean '${volume.data}'?", errors[0].Suggestion);
    }

    [Fact]
    public void No_text_breaks_the_parsers_and_an_escaped_template_stays_as_it_is()
    {
        var random = new Random(92);
        string[] pieces =
        [
            "$",
            "{",
            "}",
            "${",
            "\n",
            "\\",
            "\"",
            " ",
            "dir",
            "each.",
            "secret.",
            ".",
            "/",
            "*",
            "L",
            "#",
            "@",
            "-",
            "9",
        ];
        for (var round = 0; round < 5_000; round++)
        {
            var (text, at) = (string.Concat(random.GetItems(pieces, random.Next(8))), random.Next(List.Length - 3));
            Assert.Equal(
                text,
                string.Concat(
                    FileTemplate
                        .Read(text.Replace("${", "$${", StringComparison.Ordinal), Job)
                        .Text.Parts.Select(part => part.Text)
                )
            );
            var errors = FileTemplate
                .Read(text, Job)
                .Errors.Concat(KhanList.Read(List.Remove(at, random.Next(3)).Insert(at, text)).Errors);
            Assert.All(errors, error => Assert.NotEmpty(error.Suggestion));
        }
    }
}
