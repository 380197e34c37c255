using Crux.Begat.Rules;

namespace Crux.Begat.Tests;

public sealed class RuleTests
{
    private const string Sample = """
        let flags = "-O2",
          "-DNAME=\"a b\"" # two words
        let sources = glob("src/*.c", "!src/old")
        let objects = replace(sources, "src/%.c", "obj/%.o")
        build "obj/%.o" "obj/%.d" from "src/%.c" {
          run "cc ${flags} -c ${in.first} -o ${out.first} $${HOME}"
          env LANG = "C"
          tool "cc"
        }
        build "out/" from objects { run "cc ${in} -o out/app" publish app1 }
        default "./out"
        """;

    private static readonly string[] Files = ["src/100%.c", "src/a.c"];

    private static BuildGraph Read(string text) => BuildGraph.Read(text, [], _ => Files, Files.Contains);

    [Theory]
    [InlineData("", "\n")]
    [InlineData("\uFEFF", " \t\r\n")]
    public void Variables_globs_and_patterns_give_steps_in_order(string start, string lineEnd)
    {
        var steps = Read(start + Sample.Replace("\n", lineEnd)).Steps;
        Assert.Equal(
            ["obj/100%.o obj/100%.d", "obj/a.o obj/a.d", "out/"],
            steps.Select(step => string.Join(' ', step.Outputs))
        );
        Assert.Contains("cc -O2 \"${1}\" -c src/a.c -o obj/a.o ${HOME}", steps[1].Script);
        Assert.Equal(("-DNAME=\"a b\"", "app1"), (steps[1].Arguments.Single(), steps[2].PublishAs));
    }

    [Theory]
    [InlineData("build 'a' from 'b' R\nbuild 'b' from 'a' R", 1, "a -> b -> a")]
    [InlineData("build 'a' R\nbuild 'b' from 'a' 'c' R", 2, "no file 'c'")]
    [InlineData("build 'a' R\nbuild 'b' './a' R", 2, "line 1 already builds 'a'")]
    [InlineData(
        "build '%.o' from '%.c' R\nbuild 'src/%.o' from 'src/%.c' R\ndefault 'src/a.o'",
        2,
        "line 1 already builds"
    )]
    [InlineData("build 'a/' R\nbuild 'a/b' R", 2, "line 1 already builds")]
    [InlineData("build 'a/../../b' R", 1, "not a file of the project")]
    [InlineData("build './' R", 1, "not a file of the project")]
    [InlineData("build 'a' {\n run '${otu}'\n}", 2, "Did you mean 'out'?")]
    [InlineData("build glob('src/*') R", 1, "can't be an output")]
    [InlineData("build 'a'", 1, "no recipe")]
    public void A_mistake_is_an_error_with_its_line(string text, int line, string message)
    {
        var error = Assert.Single(
            Assert.Throws<BuildException>(() => Read(text.Replace("R", "{ run 'true' }").Replace('\'', '"'))).Errors
        );
        Assert.Equal(line, error.Line);
        Assert.Contains(message, error.Message + error.Suggestion);
    }

    [Fact]
    public void Values_that_double_and_endless_chains_are_refused()
    {
        string ErrorOf(string first, Func<int, string> line) =>
            Assert
                .Throws<BuildException>(() =>
                    Read(string.Join('\n', Enumerable.Range(1, 1_100).Select(line).Prepend(first)))
                )
                .Errors[0]
                .Message;
        Assert.Contains("words and files", ErrorOf("let v0 = \"a\"", i => $"let v{i} = v{i - 1} v{i - 1}"));
        Assert.Contains("characters", ErrorOf("let v0 = \"a\"", i => $"let v{i} = \"${{v{i - 1}}}${{v{i - 1}}}\""));
        Assert.Contains("one chain", ErrorOf("", i => $"build \"{i}\" from \"{i - 1}\" {{ run \"true\" }}"));
    }

    [Fact]
    public void A_damaged_file_gives_errors_that_can_be_shown_or_steps_that_stay_in_the_project()
    {
        var (random, accepted) = (new Random(1), 0);
        string[] pieces = [.. Sample.Split(' '), "", "", "\n", "\"", "\\", "${", "{", "}", "%", "../", "/", ","];
        for (var round = 0; round < 4_000; round++)
        {
            var text = Sample;
            for (var edits = random.Next(1, 4); edits > 0; edits--)
            {
                var at = random.Next(text.Length - 5);
                text = text.Remove(at, random.Next(5)).Insert(at, pieces[random.Next(pieces.Length)]);
            }
            try
            {
                Assert.All(Read(text).Steps.SelectMany(step => step.Outputs), name =>
                    Assert.StartsWith("/project/", Path.GetFullPath(name, "/project"))
                );
                accepted++;
            }
            catch (BuildException refused)
            {
                Assert.All(refused.Errors, error => Assert.Equal(3, error.Render("f", text).Count(char.IsControl)));
            }
        }
        Assert.InRange(accepted, 50, 3_950);
    }
}
