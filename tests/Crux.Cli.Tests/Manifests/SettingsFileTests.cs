using System.Text;
using Crux.Documents;
using Crux.Operations;
using Crux.Operations.Files;
using Crux.Operations.Settings;

namespace Crux.Cli.Tests.Manifests;

public sealed class SettingsFileTests
{
    private static readonly Dictionary<string, string> Samples = new()
    {
        ["json"] =
            "// shop\n{ \"open\": \"no\", \"rate\": 1.10, /* x */ \"agent\": \"007\",\n \"db\": { \"hosts\": [\"Zoë # $a\", \"b\\nc\"] }, \"none\": null, }\n",
        ["yaml"] =
            "# shop\n---\nopen: no\nrate: 1.10 # x\nagent: 007\ndb:\n  hosts:\n    - 'Zoë # $a'\n    - |-\n      b\n      c\nnone:\n",
        ["env"] =
            "# shop's\nexport open=no\n\n  rate = 1.10 # $x\nagent=\"007\"\ndb__hosts__0='Zoë # $a'\ndb__hosts__1=\"b\nc\"\nnone=",
        ["toml"] =
            "# shop\nopen = \"no\"\nrate = 1.10 # x\nagent = '007'\ndb.hosts = ['Zoë # $a', \"\"\"b\nc\"\"\"]\nnone = []\n",
        ["ini"] = "; shop\nopen = no\n[db]\nhost = \"a b\"\n",
        ["properties"] =
            "! shop\nopen no\nrate: 1.10\nagent=00\\\n  7\ndb__hosts__0 = Zo\\u00eb # $a\ndb\\:hosts\\:1=b\\nc\nnone",
    };

    public static TheoryData<string> Formats => [.. SettingsFile.Formats];

    public static TheoryData<string> ImportFormats => [.. SettingsFile.ImportFormats];

    [Theory]
    [InlineData("yaml", "a: null\nb: ~\nc: 'null'\nd: []\ne: {}", "a=|b=|c=null|d=|e=")]
    [InlineData("yaml", "a: &a {x: 1}\nb: &b {y: 2}\nc:\n  <<: *a\n  <<: *b", "a:x=1|b:y=2|c:x=1|c:y=2")]
    [InlineData("json", "{\"a\": [], \"b\": {}}", "a=|b=")]
    [InlineData(
        "env",
        "A=x\nB=\"${A} y\"\nC=${Z:-d}\nO={\"a\":1}\nN=it's\nH=#fff\nE= # none\nW='C:\\'",
        "A=x|B=x y|C=d|O={\"a\":1}|N=it's|H=#fff|E=|W=C:\\"
    )]
    [InlineData("ini", "; shop\nopen = no\n[db]\nhost = \"a b\"", "open=no|db:host=a b")]
    [InlineData(
        "toml",
        "[[a]]\nx = 1\n[a.sub]\nz = 3\n[b]\ny = 1979-05-27\n[[a]]\nx = 2",
        "a:0:x=1|a:0:sub:z=3|b:y=1979-05-27|a:1:x=2"
    )]
    public void A_file_is_read_as_its_own_tools_read_it(string format, string text, string values) =>
        Assert.Equal(values, Flat(text, format));

    [Theory]
    [InlineData("json", "{\"a\": {\"b\": 1},\n\"a\": 2}", "a=2", "line 2: The key 'a' is also on line 1")]
    [InlineData("yaml", "a: {b: 1}\na: {c: 2}", "a:c=2", "line 2: The key 'a' is also on line 1")]
    [InlineData("env", "a=1\nexport a=2", "a=2", "line 2: The key 'a' is also on line 1")]
    [InlineData("env", "a=x${HOME}", "a=x", "line 1: The variable HOME is not set")]
    public void A_repeated_key_or_an_unset_variable_gets_a_warning(
        string format,
        string text,
        string value,
        string warning
    )
    {
        var warnings = new List<string>();
        var setting = Assert.Single(SettingsFile.Read(text, format, warnings));
        Assert.Equal(value, $"{setting.Key}={setting.Value}");
        Assert.StartsWith(warning, Assert.Single(warnings), StringComparison.Ordinal);
    }

    [Fact]
    public void One_of_several_documents_can_be_chosen()
    {
        Assert.Equal("2", Assert.Single(SettingsFile.Read("a: 1\n---\na: 2\n---\na: 3", "yaml", document: 2)).Value);
        Assert.Contains(
            "the file has 1",
            Assert.Throws<SettingsException>(() => SettingsFile.Read("a: 1", "yaml", document: 2)).Message
        );
    }

    [Theory]
    [InlineData("env.example", "env")]
    [InlineData(".env.local", "env")]
    [InlineData("database.yml.example", "yaml")]
    [InlineData("app.env.json", "json")]
    [InlineData("app.properties", "properties")]
    [InlineData("json.txt", null)]
    public void A_name_implies_a_format(string name, string? format) =>
        Assert.Equal(format, SettingsFile.FormatOf(name));

    [Theory, MemberData(nameof(Formats)), InlineData("toml"), InlineData("properties")]
    public void Values_stay_as_typed_in_every_encoding_and_line_ending(string format)
    {
        var files =
            from encoding in new[] { Encoding.UTF8, Encoding.Unicode, Encoding.BigEndianUnicode }
            from mark in new[] { "", "\uFEFF" }
            where mark.Length > 0 || encoding.Equals(Encoding.UTF8)
            from ending in new[] { "\n", "\r\n", "\r" }
            select encoding.GetBytes(mark + Samples[format].ReplaceLineEndings(ending));
        Assert.All(files, bytes =>
            Assert.Equal(
                "open=no|rate=1.10|agent=007|db:hosts:0=Zoë # $a|db:hosts:1=b\nc|none=",
                Flat(TextInput.Decode(bytes, "file"), format)
            )
        );
    }

    [Fact]
    public void Latin_1_and_UTF_16_without_a_mark_are_refused_with_the_cause()
    {
        byte[][] files = [Encoding.Latin1.GetBytes("name=Zoë"), Encoding.Unicode.GetBytes("name=Zoe")];

        Assert.All(files, bytes =>
            Assert.Contains("not UTF-8", Assert.Throws<Failure>(() => TextInput.Decode(bytes, "file")).Message)
        );
    }

    [Theory]
    [InlineData("json", "{\"a\": 1,\n\"b\": \"LARGE\"}", "line 2: the value of 'b' is larger than 32 KiB")]
    [InlineData("json", "{\"a\": 1}\n{\"b\": 2}", "line 2: this is not valid JSON")]
    [InlineData("json", "{\"a\": \"\\u0000\"}", "line 1: the value of 'a' contains a NUL")]
    [InlineData("yaml", "a: 1\nb: LARGE", "line 2: the value of 'b' is larger")]
    [InlineData("yaml", "a: 1\n---\nb: 2", "line 3: a second document")]
    [InlineData("yaml", "a: !vault b", "line 1: tags are not supported")]
    [InlineData("yaml", "a=1", "line 1: the file must hold keys and values")]
    [InlineData("env", "a=1\nb=LARGE", "line 2: the value of 'b' is larger")]
    [InlineData("env", "a=1\nb=\"open\nc=2", "line 2: the value of 'b' has an unmatched quote")]
    [InlineData("env", "a=1\nb: 2", "line 2: write KEY=VALUE")]
    public void A_bad_file_is_refused_with_its_line(string format, string text, string start)
    {
        text = text.Replace("LARGE", new string('x', ManifestRules.MaxValueBytes + 1), StringComparison.Ordinal);
        Assert.StartsWith(
            start,
            Assert.Throws<SettingsException>(() => SettingsFile.Read(text, format)).Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Yaml_aliases_and_merges_expand_within_a_limit()
    {
        Assert.Equal("a:x=1|a:y:0=2|b:y=3|b:x=1", Flat("a: &a {x: 1, y: [2]}\nb:\n  <<: *a\n  y: 3", "yaml"));
        var doubling =
            "k0: &k0 x\n" + string.Concat(Enumerable.Range(1, 60).Select(i => $"k{i}: &k{i} [*k{i - 1}, *k{i - 1}]\n"));
        Assert.Contains(
            "at most 2048 values",
            Assert.Throws<SettingsException>(() => SettingsFile.Read(doubling, "yaml")).Message,
            StringComparison.Ordinal
        );
    }

    [Theory, MemberData(nameof(Formats))]
    public void What_is_exported_imports_unchanged(string format)
    {
        var random = new Random(91);
        string[] pieces =
        [
            "a",
            "f0",
            " ",
            "\n",
            "\r",
            "\t",
            "'",
            "\"",
            "\\",
            "$",
            "${x}",
            "#",
            ":",
            "=",
            "`",
            "é",
            "😀",
            "\e",
            "\u0085",
            "\u2028",
            "- ",
            "null",
        ];
        for (var round = 0; round < 300; round++)
        {
            var values = Enumerable
                .Range(0, 4)
                .ToDictionary(i => $"db:k{i}", _ => string.Concat(random.GetItems(pieces, random.Next(9))));
            Assert.Equal(
                string.Join('|', values.Select(pair => $"{pair.Key}={pair.Value}")),
                Flat(SettingsFile.Write(values, format), format)
            );
        }
    }

    [Theory, MemberData(nameof(ImportFormats))]
    public void A_garbled_file_is_read_or_refused_and_never_crashes(string format)
    {
        var random = new Random(92);
        for (var round = 0; round < 1500; round++)
        {
            var text = Samples[format].ToCharArray();
            foreach (var other in random.GetItems<char>("{}[]\"'\\:,&*!|>%#$=?-\n\t u7", random.Next(1, 5)))
                text[random.Next(text.Length)] = other;
            var problem = Record.Exception(() => SettingsFile.Read(new string(text), format));
            Assert.True(problem is null or SettingsException, $"{new string(text)}\n{problem}");
        }
    }

    private static string Flat(string text, string format) =>
        string.Join('|', SettingsFile.Read(text, format).Select(it => $"{ManifestRules.PathOf(it.Key)}={it.Value}"));
}
