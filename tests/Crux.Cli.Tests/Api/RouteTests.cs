using System.CommandLine;
using System.Text;
using System.Text.Json.Nodes;
using Crux.Cli.Api;
using Crux.Cli.Running;
using Crux.Cli.Startup;
using Crux.Cli.Text;
using Crux.Operations;
using Crux.System.Tests.Lab;
using Microsoft.AspNetCore.Http;

namespace Crux.Cli.Tests.Api;

/// <summary>The table of routes follows the commands, and the OpenAPI document follows the table.</summary>
public sealed class RouteTests
{
    private static readonly List<ApiRoute> Commands =
    [
        .. ApiRoutes.All.Where(route => route.Path.StartsWith("/commands/", StringComparison.Ordinal)),
    ];

    [Fact]
    public async Task The_document_has_every_route_once()
    {
        var paths = JsonNode.Parse((await Transcript.OfAsync("api", "--openapi")).Out)!["paths"]!.AsObject();
        var ids = paths
            .SelectMany(path => path.Value!.AsObject())
            .Select(operation => (string)operation.Value!["operationId"]!)
            .ToList();
        Assert.Equal(ApiRoutes.All.Count, ids.Distinct().Count());
        Assert.NotNull(
            paths["/commands/volume/move"]!["post"]!["requestBody"]!["content"]!["application/json"]!["schema"]![
                "properties"
            ]!["waitTimeout"]
        );
    }

    // A key is named after its argument or option, so a new word in a command's help would break scripts.
    [Fact]
    public void Version_1_keeps_its_routes_and_keys()
    {
        const string Switch = "CRUX_WRITE_REFERENCE";
        var path = Path.Combine(Programs.Root, "tests/Crux.Cli.Tests/Api/v1.txt");
        var lines = ApiRoutes
            .All.Select(route =>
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
        Assert.All(ApiRoutes.All.Where(route => route.Variable is not null), route =>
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
        Assert.DoesNotContain(ApiRoutes.All, route => route.Verb == verb);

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
    public async Task Any_body_is_refused_with_a_reason_or_leaves_the_servers_options_alone()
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
        var terminal = new Terminal
        {
            Out = TextWriter.Null,
            Error = TextWriter.Null,
            Variable = _ => null,
        };
        var options = new GlobalOptions(terminal);
        var (root, random, accepted) = (CruxCommand.Build(terminal, options), new Random(110), 0);
        for (var i = 0; i < 3_000; i++)
        {
            var route = Commands[random.Next(Commands.Count)];
            var keys = route.Parameters.Where(it => it.IsRequired || random.Next(4) == 0);
            var body =
                $"{{{string.Join(',', keys.Select(it => $"\"{it.Name}\":{values[random.Next(values.Length)]}"))}}}";
            using var folder = new RequestFolder(isSmall: true);
            try
            {
                var line = new CommandLineOfRequest(
                    route,
                    new(route, "", QueryCollection.Empty, Encoding.UTF8.GetBytes(body)),
                    folder
                );
                var words = await line.BuildAsync(["--socket=own"], Stream.Null, TestContext.Current.CancellationToken);
                var parsed = root.Parse(words, new ParserConfiguration { ResponseFileTokenReplacer = null });
                var isKept =
                    parsed.GetValue(options.Socket) == "own"
                    && parsed.GetValue(options.Host) is null
                    && CommandPath.Of(parsed) == route.Verb;
                Assert.True(isKept, $"{route.Verb} {body}");
                accepted++;
            }
            catch (ApiFault fault)
            {
                Assert.Equal(StatusCodes.Status400BadRequest, fault.Status);
            }
        }
        Assert.InRange(accepted, 500, 2_900);
    }
}
