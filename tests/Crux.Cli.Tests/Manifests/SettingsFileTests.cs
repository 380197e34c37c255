using System.Text;
using Crux.Cli.Manifests;
using Crux.Cli.Manifests.Formats;
using Crux.Store.Manifests;

namespace Crux.Cli.Tests.Manifests;

public sealed class SettingsFileTests
{
    private static readonly Dictionary<string, string> Samples = new()
    {
        ["json"] = "// shop\n{ \"open\": \"no\", \"rate\": 1.10, /* x */ \"agent\": \"007\",\n \"db\": { \"hosts\": [\"Zoë # $a\", \"b\\nc\"] }, \"none\": null, }\n",
        ["yaml"] = "# shop\n---\nopen: no\nrate: 1.10 # x\nagent: 007\ndb:\n  hosts:\n    - 'Zoë # $a'\n    - |-\n      b\n      c\nnone:\n",
        ["env"] = "# shop's\nexport open=no\n\n  rate = 1.10 # $x\nagent=\"007\"\ndb__hosts__0='Zoë # $a'\ndb__hosts__1=\"b\nc\"\nnone=",
    };

    public static TheoryData<string> Formats => [.. SettingsFile.Formats];

    [Theory, MemberData(nameof(Formats))]
    public void Values_stay_as_typed_in_every_encoding_and_line_ending(string format)
    {
        var files =
            from encoding in new[] { Encoding.UTF8, Encoding.Unicode, Encoding.BigEndianUnicode }
            from mark in new[] { "", "\uFEFF" }
            from ending in new[] { "\n", "\r\n", "\r" }
            select encoding.GetBytes(mark + Samples[format].ReplaceLineEndings(ending));
        Assert.All(files, bytes => Assert.Equal("open=no|rate=1.10|agent=007|db:hosts:0=Zoë # $a|db:hosts:1=b\nc|none=", Flat(TextInput.Decode(bytes, "file"), format)));
    }

    [Theory]
    [InlineData("json", "{\n\"a\": 1,\n\"A\": 2}", "line 3: the key 'A' is already on line 2")]
    [InlineData("json", "{\"a\": {\"b\": 1},\n\"a__b\": 2}", "line 2: the key 'a__b' is already on line 1")]
    [InlineData("json", "{\"a\": 1,\n\"b\": \"LARGE\"}", "line 2: the value of 'b' is larger than 32 KiB")]
    [InlineData("json", "{\"a\": 1}\n{\"b\": 2}", "line 2: this is not valid JSON")]
    [InlineData("json", "{\"a\": \"\\u0000\"}", "line 1: the value of 'a' contains a NUL")]
    [InlineData("yaml", "a:\n  b: 1\na:\n  c: 2", "line 3: the key 'a' is already on line 1")]
    [InlineData("yaml", "a: 1\nb: LARGE", "line 2: the value of 'b' is larger")]
    [InlineData("yaml", "a: 1\n---\nb: 2", "line 3: a second document")]
    [InlineData("yaml", "a: !vault b", "line 1: tags are not supported")]
    [InlineData("yaml", "a=1", "line 1: the file must hold keys and values")]
    [InlineData("env", "a='1\n2'\nb=2\nexport a=3", "line 4: the key 'a' is already on line 1")]
    [InlineData("env", "a=1\nb=LARGE", "line 2: the value of 'b' is larger")]
    [InlineData("env", "a=1\nb=\"open\nc=2", "line 2: the value of 'b' has an unmatched quote")]
    [InlineData("env", "a=\"${HOME}\"", "line 1: the value of 'a' names a variable")]
    [InlineData("env", "a=pa$word", "line 1: the value of 'a' names a variable")]
    [InlineData("env", "colour=#fff", "line 1: the value of 'colour' starts with #")]
    [InlineData("env", "a\u00A0=1", "line 1: write KEY=VALUE, or start a comment with #. Line 1 has a no-break")]
    [InlineData("env", "a=1\nb: 2", "line 2: write KEY=VALUE")]
    public void A_bad_file_is_refused_with_its_line(string format, string text, string start)
    {
        text = text.Replace("LARGE", new string('x', ManifestRules.MaxValueBytes + 1), StringComparison.Ordinal);
        Assert.StartsWith(start, Assert.Throws<SettingsException>(() => SettingsFile.Read(text, format)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Yaml_aliases_and_merges_expand_within_a_limit()
    {
        Assert.Equal("a:x=1|a:y:0=2|b:y=3|b:x=1", Flat("a: &a {x: 1, y: [2]}\nb:\n  <<: *a\n  y: 3", "yaml"));
        var doubling = "k0: &k0 x\n" + string.Concat(Enumerable.Range(1, 60).Select(i => $"k{i}: &k{i} [*k{i - 1}, *k{i - 1}]\n"));
        Assert.Contains("at most 2048 values", Assert.Throws<SettingsException>(() => SettingsFile.Read(doubling, "yaml")).Message, StringComparison.Ordinal);
    }

    [Theory, MemberData(nameof(Formats))]
    public void What_is_exported_imports_unchanged(string format)
    {
        var random = new Random(91);
        string[] pieces = ["a", "f0", " ", "\n", "\r", "\t", "'", "\"", "\\", "$", "${x}", "#", ":", "=", "`", "é", "😀", "\e", "\u0085", "\u2028", "- ", "null"];
        for (var round = 0; round < 300; round++)
        {
            var values = Enumerable.Range(0, 4).ToDictionary(i => $"db:k{i}", _ => string.Concat(random.GetItems(pieces, random.Next(9))));
            Assert.Equal(string.Join('|', values.Select(pair => $"{pair.Key}={pair.Value}")), Flat(SettingsFile.Write(values, format), format));
        }
    }

    [Theory, MemberData(nameof(Formats))]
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

    private static string Flat(string text, string format) => string.Join('|', SettingsFile.Read(text, format).Select(it => $"{ManifestRules.PathOf(it.Key)}={it.Value}"));
}
