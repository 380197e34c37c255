using System.CommandLine;
using System.Text;
using System.Text.Json.Nodes;
using Crux.Cli.Api;
using Crux.Operations;
using Crux.System.Tests.Lab;
using Microsoft.AspNetCore.Http;

namespace Crux.Cli.Tests.Api;

/// <summary>The table of routes follows the commands, and the OpenAPI document follows the table.</summary>
public sealed class RouteTests
{
    private static readonly List<ApiRoute> Commands =
    [
        .. ApiRun.Routes.Where(route => route.Path.StartsWith("/commands/", StringComparison.Ordinal)),
    ];

    [Fact]
    public async Task The_document_has_every_route_once()
    {
        var paths = JsonNode.Parse((await Transcript.OfAsync("api", "--openapi")).Out)!["paths"]!.AsObject();
        var ids = paths
            .SelectMany(path => path.Value!.AsObject())
            .Select(operation => (string)operation.Value!["operationId"]!)
            .ToList();
        Assert.Equal(ApiRun.Routes.Count, ids.Distinct().Count());
        Assert.NotNull(
            paths["/commands/volume/move"]!["post"]!["requestBody"]!["content"]!["application/json"]!["schema"]![
                "properties"
            ]!["waitTimeout"]
        );
    }

    [Fact]
    public async Task Every_answer_has_a_schema_with_its_keys()
    {
        var document = JsonNode.Parse((await Transcript.OfAsync("api", "--openapi")).Out)!;

        var contents = document["paths"]!
            .AsObject()
            .SelectMany(path => path.Value!.AsObject())
            .Select(operation => operation.Value!["responses"]!["200"]?["content"])
            .OfType<JsonObject>()
            .ToList();

        Assert.Equal(ApiRun.Routes.Count(route => route.Kind != RouteKind.Terminal), contents.Count);
        Assert.All(contents.SelectMany(content => content).Where(form => form.Key != ApiRoute.ArchiveType), form =>
            Assert.Contains("\"$ref\"", form.Value!.ToJsonString())
        );
    }

    // The reference lists the keys of a command by AnswerOf, and the API by its binding.
    [Fact]
    public void The_reference_and_the_api_name_the_same_answers()
    {
        var documented = Manual.JsonShape.Answers.Select(it => $"{it.Command}: {it.Record.Name}").ToList();
        var bound = Commands
            .SelectMany(route => route.Forms.Select(form => $"{route.Verb}: {form.Type.Name}"))
            .Distinct()
            .ToList();

        Assert.Equal("", string.Join("; ", bound.Except(documented)));
        Assert.Equal(
            "",
            string.Join(
                "; ",
                documented
                    .Where(it => Commands.Exists(route => it.StartsWith($"{route.Verb}:", StringComparison.Ordinal)))
                    .Except(bound)
            )
        );
    }

    // A request does not pass the parser, so a check there would not hold for it.
    [Fact]
    public void No_served_command_leaves_a_check_to_the_parser() => Assert.All(ApiRun.Routes, route =>
        {
            Assert.Empty(route.Command.Validators);
            Assert.Empty(route.Command.Options.SelectMany(option => option.Validators));
            Assert.Empty(route.Command.Arguments.SelectMany(argument => argument.Validators));
        });

    // A key is named after its argument or option, so a new word in a command's help would break scripts.
    [Fact]
    public void Version_1_keeps_its_routes_and_keys()
    {
        const string Switch = "CRUX_WRITE_REFERENCE";
        var path = Path.Combine(Programs.Root, "tests/Crux.Cli.Tests/Api/v1.txt");
        var lines = ApiRun
            .Routes.Select(route =>
                string.Join(' ', [route.Method, route.Path, .. route.Parameters.Select(it => it.Name)])
            )
            .ToList();
        static IEnumerable<string> KeysOf(IEnumerable<string> routes) =>
            routes
                .Select(line => line.Split(' '))
                .SelectMany(words => words[2..].Prepend("").Select(key => $"{words[0]} {words[1]} {key}"));

        Assert.Empty(KeysOf(File.ReadLines(path)).Except(KeysOf(lines)));
        if (Environment.GetEnvironmentVariable(Switch) == "1")
            File.WriteAllLines(path, lines);
        var added = string.Join(", ", KeysOf(lines).Except(KeysOf(File.ReadLines(path))));
        Assert.True(
            added.Length == 0,
            $"The API now also serves {added}. If a request may do that, run '{Switch}=1 ./test cli'."
        );
    }

    [Fact]
    public void The_variable_of_a_path_is_a_parameter_of_its_command() =>
        Assert.All(ApiRun.Routes.Where(route => route.Variable is not null), route =>
            Assert.Contains(route.Parameters, it => it.Name == route.Variable)
        );

    [Theory]
    [InlineData("backup target set")]
    [InlineData("backup restore")]
    [InlineData("files fetch")]
    [InlineData("files get")]
    [InlineData("secret new")]
    [InlineData("sim run")]
    public void A_command_that_needs_the_servers_files_or_credentials_has_no_route(string verb) =>
        Assert.DoesNotContain(ApiRun.Routes, route => route.Verb == verb);

    // A new command that works without a node acts on the server's machine. It belongs in ApiRoutes.Local.
    [Fact]
    public async Task No_served_command_succeeds_without_a_node_unless_it_only_reads_the_request()
    {
        using var folder = new TemporaryFolder();
        foreach (var route in Commands.Where(route => route.Verb is not ("import" or "khan check" or "doctor")))
        {
            var words = route
                .Parameters.Where(it => it is { IsRequired: true, Symbol: Argument })
                .Select(it => it.Kind == ParameterKind.File ? folder.At("none") : "1");
            var run = await Transcript.OfAsync([
                .. route.Verb.Split(' '),
                .. words,
                "--socket",
                folder.At("none.sock"),
                "--json",
            ]);
            Assert.True(run.Code != ExitCode.Ok, $"crux {route.Verb} works without a node.");
        }
    }

    [Fact]
    public async Task Any_body_is_refused_with_a_reason_or_gives_a_request()
    {
        string[] values =
        [
            "\"\"",
            "\"a\"",
            "\"--host=x\"",
            "\"--\"",
            "\"-h\"",
            "\"@a\"",
            "\"a b=c\"",
            "\"\\ud800\"",
            "[\"--socket\",\"x\"]",
            "[]",
            "{}",
            "1",
            "-1e9",
            "true",
            "null",
            "{\"name\":\"/a\",\"text\":\"\"}",
        ];
        var random = new Random(110);
        var accepted = 0;
        for (var i = 0; i < 3_000; i++)
        {
            var route = Commands[random.Next(Commands.Count)];
            var keys = route.Parameters.Where(it => it.IsRequired || random.Next(4) == 0);
            var body =
                $"{{{string.Join(',', keys.Select(it => $"\"{it.Name}\":{values[random.Next(values.Length)]}"))}}}";
            using var folder = new RequestFolder(isSmall: true);
            try
            {
                var given = new RequestValues(route, "", QueryCollection.Empty, Encoding.UTF8.GetBytes(body));
                var read = await CommandValues.ReadAsync(
                    route,
                    given,
                    folder,
                    Stream.Null,
                    namesHorde: false,
                    TestContext.Current.CancellationToken
                );
                route.Command.Binding!.Read(read);
                accepted++;
            }
            catch (Failure failure)
            {
                Assert.Contains(failure.ExitCode, new[] { ExitCode.Usage, ExitCode.Refused });
            }
            catch (ApiFault fault)
            {
                Assert.Equal(StatusCodes.Status400BadRequest, fault.Status);
            }
        }
        Assert.InRange(accepted, 500, 2_900);
    }
}
