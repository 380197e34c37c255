using System.Text;
using System.Text.Json;
using Crux.Khan;
using static Crux.Compose.Tests.MemoryFiles;

namespace Crux.Compose.Tests;

public sealed class InputTests
{
    private const string Compose = """
        x-common: &common
          image: web:${TAG}
        services:
          web:
            <<: *common
            command:
              - sh
              - |
                one
                two
            environment:
              TEXT: ${TEXT}
            ports: ["80:80"]
            volumes: [{type: volume, target: /d}]
            healthcheck: {test: ok, retries: 2}
            deploy: {placement: {constraints: [node.labels.a == b]}}
            labels: {caddy: a.example, caddy.reverse_proxy: "{{upstreams}}"}
        """;

    private const string Variables = "# comment\nTAG=2\nTEXT=\"a\nb\"\n";

    private static readonly string[] Pieces =
    [
        "\"",
        "\\",
        "\n",
        "\r",
        "}",
        "{",
        "\n}\nrun evil1 {\n",
        "#",
        "$",
        "${",
        "${secret.x}",
        "$${",
        " ",
        "'",
        ":",
        "=",
        "-",
        "/",
        "..",
        "a",
        "1",
        "é",
        "\u2028",
        "\t",
        "&a ",
        "*a",
        "<<: ",
        "[",
        "]",
        ",",
        "!reset ",
        "~",
        "\0",
    ];

    [Theory]
    [InlineData("utf-8", "\r\n", "")]
    [InlineData("utf-8", "\r", "")]
    [InlineData("utf-16", "\r\n", "")]
    [InlineData("utf-8", "\n", "  ")]
    public void A_byte_order_mark_line_ends_and_spacing_change_nothing(string name, string lineEnd, string space)
    {
        var (files, encoding) = (new MemoryFiles(""), Encoding.GetEncoding(name));
        var compose = Compose
            .Replace("  ", $"  {space}", StringComparison.Ordinal)
            .Replace(": ", $": {space}", StringComparison.Ordinal);
        var variables = Variables.Replace("=", $"{space}={space}", StringComparison.Ordinal);
        files.Write("compose.yaml", [.. encoding.Preamble, .. encoding.GetBytes(compose.ReplaceLineEndings(lineEnd))]);
        files.Write(".env", [.. encoding.Preamble, .. encoding.GetBytes(variables.ReplaceLineEndings(lineEnd))]);

        var translation = files.Translate();
        Assert.Equal(Translate(Compose, (".env", Variables)).Has("image \"web:2\"").Text, translation.Text);
        Assert.Equal("a\nb", Assert.Single(translation.Secrets).Value);
    }

    [Fact]
    public void A_project_beyond_a_limit_is_refused()
    {
        var aliases = string.Concat(
            Enumerable
                .Range(1, 20)
                .Select(n => $"x-{n}: &a{n} [{string.Join(", ", Enumerable.Repeat($"*a{n - 1}", 9))}]\n")
        );
        var doubling = string.Concat(Enumerable.Range(1, 60).Select(n => $"V{n}=${{V{n - 1}}}${{V{n - 1}}}\n"));

        Translate($"x-0: &a0 x\n{aliases}").Says(MessageKind.Error, "more than 200000 values");
        Translate(Compose, (".env", $"V0=x\n{doubling}")).Says(MessageKind.Error, "more than 16 MiB");
        Translate($"a: {new string('[', 100_000)}").Says(MessageKind.Error, "nest more than 32");
        Translate($"#{new string('x', 1 << 20)}").Says(MessageKind.Error, "larger than 1 MiB");
        TranslateWeb($"user: '{string.Concat(Enumerable.Repeat("${A:-", 5_000))}{new string('}', 5_000)}'")
            .Says(MessageKind.Error, "nest more than 32");
        Translate("include: [compose.yaml]").Says(MessageKind.Error, "leads back to itself");
        Translate("services: {a: {extends: b}, b: {extends: a}}").Says(MessageKind.Error, "leads back to itself");
    }

    [Fact]
    public void Values_stay_text()
    {
        var random = new Random(106);
        for (var round = 0; round < 500; round++)
        {
            var text = "x" + RandomText(random).Replace("\0", "", StringComparison.Ordinal);
            var quoted = Quote(text);
            var program = Assert
                .Single(KhanList.Read(TranslateWeb($"environment: {{A: {quoted}}}\ncommand: [{quoted}]").Text).Services)
                .Program;

            Assert.Equal([(text, false)], Assert.Single(program.Arguments).Parts);
            Assert.True(
                text.Contains("secret", StringComparison.Ordinal)
                    || Assert.Single(program.Environment).Value.Parts.SequenceEqual([(text, false)])
            );
        }
    }

    [Fact]
    public void No_value_adds_a_statement()
    {
        string[] keys =
        [
            "x-crux: [@]",
            "user: @",
            "hostname: @",
            "container_name: @",
            "volumes: [@]",
            "labels: {@: @}",
            "environment: {@: a}",
            "cap_add: [@]",
            "stop_signal: @",
            "deploy: {placement: {constraints: [@]}}",
            "ulimits: {@: 1}",
            "extra_hosts: [@]",
            "security_opt: [@]",
            "build: @",
            "ports: [@]",
            "tmpfs: @",
            "@: a",
        ];
        string[] starts = ["", "env A = \"a\" ", "where all ", "./a:/", "node.labels.a==", "a="];
        var random = new Random(107);
        for (var round = 0; round < 3_000; round++)
        {
            var value = Quote(starts[random.Next(starts.Length)] + RandomText(random));
            var translation = TranslateWeb(keys[round % keys.Length].Replace("@", value, StringComparison.Ordinal));

            Assert.Equal(
                translation.HasErrors ? [] : ["shop-web"],
                KhanList.Read(translation.Text).Services.Select(service => service.Name)
            );
        }
    }

    [Fact]
    public void A_damaged_project_gives_a_list_or_an_error_and_never_throws()
    {
        var random = new Random(108);
        for (var round = 0; round < 3_000; round++)
        {
            var translation =
                round % 4 == 0
                    ? Translate(Compose, (".env", Damaged(Variables)))
                    : Translate(Damaged(Compose), (".env", Variables));

            Assert.True(translation.HasErrors || KhanList.Read(translation.Text).Services.Count > 0);
        }

        string Damaged(string text)
        {
            var at = random.Next(text.Length);
            return text.Remove(at, Math.Min(random.Next(12), text.Length - at))
                .Insert(at, Pieces[random.Next(Pieces.Length)]);
        }
    }

    private static string RandomText(Random random) => string.Concat(random.GetItems(Pieces, random.Next(6)));

    private static string Quote(string text) =>
        JsonSerializer.Serialize(text.Replace("$", "$$", StringComparison.Ordinal));
}
