using System.Text.Json.Nodes;
using Crux.Cli.Json;
using Crux.Cli.Running;
using static Crux.Cli.Api.JsonSchemas;

namespace Crux.Cli.Api;

/// <summary>Writes the OpenAPI document from the table that also routes the requests, so the two can't differ.</summary>
internal sealed class OpenApiDocument
{
    private const string JsonType = "application/json";

    private static readonly ApiParameter[] Shared =
    [
        new(RequestValues.Horde, ParameterKind.Text, "Act in this horde"),
        new(RequestValues.Timeout, ParameterKind.Text, "How long to wait for each answer of the node, such as 30s"),
    ];

    private readonly JsonSchemas _schemas = new();

    public static string Write(IReadOnlyList<ApiRoute> routes) => CruxJson.Text(new OpenApiDocument().Build(routes));

    private static JsonObject Content(string type, JsonObject schema) =>
        new() { [type] = new JsonObject { ["schema"] = schema } };

    private static JsonObject Bytes(string type) => Content(type, new() { ["type"] = "string", ["format"] = "binary" });

    private static JsonObject SchemaOf(ApiParameter parameter)
    {
        var one = parameter.Kind switch
        {
            ParameterKind.Flag => Typed("boolean"),
            ParameterKind.Whole => Typed("integer"),
            ParameterKind.File => Reference("SentFile"),
            ParameterKind.Folder => new() { ["type"] = "object", ["additionalProperties"] = Reference("SentFile") },
            _ => Typed("string"),
        };
        return parameter.IsMany ? ArrayOf(one) : one;
    }

    private static JsonObject ParameterOf(ApiParameter parameter, bool isInPath) =>
        new()
        {
            ["name"] = parameter.Name,
            ["in"] = isInPath ? "path" : "query",
            ["required"] = isInPath || parameter.IsRequired,
            ["description"] = parameter.Description,
            ["schema"] = SchemaOf(parameter),
        };

    private static JsonObject BodyOf(List<ApiParameter> parameters)
    {
        var properties = new JsonObject();
        foreach (var parameter in parameters)
        {
            var schema = SchemaOf(parameter);
            if (!schema.ContainsKey("$ref"))
                schema["description"] = parameter.Description;
            properties[parameter.Name] = schema;
        }
        var body = new JsonObject
        {
            ["type"] = "object",
            ["properties"] = properties,
            ["additionalProperties"] = false,
        };
        var required = parameters.Where(it => it.IsRequired).Select(it => (JsonNode)it.Name).ToArray();
        if (required.Length > 0)
            body["required"] = new JsonArray(required);
        return new() { ["required"] = required.Length > 0, ["content"] = Content(JsonType, body) };
    }

    private static string IdOf(ApiRoute route) =>
        route.Method.ToLowerInvariant()
        + string.Concat(
            route
                .Path.Replace("{", "by-", StringComparison.Ordinal)
                .Split(['/', '-', '}'], StringSplitOptions.RemoveEmptyEntries)
                .Select(word => char.ToUpperInvariant(word[0]) + word[1..])
        );

    private JsonObject Build(IReadOnlyList<ApiRoute> routes)
    {
        var paths = new JsonObject();
        foreach (var route in routes)
        {
            // OpenAPI takes paths that differ only in the name of a variable for the same.
            var path = route.Variable is null
                ? route.Path
                : route.Path.Replace($"{{{route.Variable}}}", "{name}", StringComparison.Ordinal);
            (paths[path] ??= new JsonObject())[route.Method.ToLowerInvariant()] = OperationOf(route);
        }
        var named = new JsonObject
        {
            ["name"] = Typed("string"),
            ["text"] = Typed("string"),
            ["base64"] = Typed("string"),
        };
        _schemas.Components["SentFile"] = new JsonObject
        {
            ["description"] = "The content of a file: its text, or an object with 'text' or 'base64'.",
            ["oneOf"] = new JsonArray(Typed("string"), new JsonObject { ["type"] = "object", ["properties"] = named }),
        };
        return new()
        {
            ["openapi"] = "3.0.3",
            ["info"] = new JsonObject
            {
                ["title"] = "Crux",
                ["version"] = "1",
                ["description"] = "What the crux command can do, served by 'crux api'.",
            },
            ["servers"] = new JsonArray(new JsonObject { ["url"] = ApiRoutes.Prefix }),
            ["security"] = new JsonArray(new JsonObject { ["token"] = new JsonArray() }),
            ["paths"] = paths,
            ["components"] = new JsonObject
            {
                ["securitySchemes"] = new JsonObject
                {
                    ["token"] = new JsonObject { ["type"] = "http", ["scheme"] = "bearer" },
                },
                ["schemas"] = _schemas.Components,
            },
        };
    }

    private JsonObject OperationOf(ApiRoute route)
    {
        var inPath = route
            .Parameters.Where(it => it.Name == route.Variable)
            .Select(it => ParameterOf(it with { Name = "name" }, isInPath: true));
        var others = route.Parameters.Where(it => it.Name != route.Variable).ToList();
        var inQuery = (route.HasJsonBody ? [] : others).Concat(route.Kind == RouteKind.View ? Shared[..1] : Shared);
        var failure = Content(JsonType, _schemas.Of(CruxJson.InfoOf(typeof(ErrorAnswerJson))));
        var operation = new JsonObject
        {
            ["operationId"] = IdOf(route),
            ["tags"] = new JsonArray((JsonNode)route.Path.Split('/')[1]),
            ["summary"] = route.Summary,
            ["parameters"] = new JsonArray([.. inPath, .. inQuery.Select(it => ParameterOf(it, isInPath: false))]),
            ["responses"] = new JsonObject
            {
                [route.Kind == RouteKind.Terminal ? "101" : "200"] = SuccessOf(route),
                ["default"] = new JsonObject
                {
                    ["description"] = "What is wrong, and what to do.",
                    ["content"] = failure,
                },
            },
        };
        if (route.HasJsonBody)
            operation["requestBody"] = BodyOf(others);
        if (route is { Kind: RouteKind.Upload } or { Kind: RouteKind.Archive, Method: "PUT" })
        {
            var type = route.Kind == RouteKind.Upload ? "application/octet-stream" : ApiRoute.ArchiveType;
            operation["requestBody"] = new JsonObject { ["required"] = true, ["content"] = Bytes(type) };
        }
        return operation;
    }

    private JsonObject SuccessOf(ApiRoute route)
    {
        if (route.Kind == RouteKind.Terminal)
            return new()
            {
                ["description"] =
                    "Binary messages are keys and output. Send {\"rows\", \"columns\"} as text; the last message is {\"exitCode\", \"error\"}.",
            };
        if (route is { Kind: RouteKind.Archive, Method: "GET" })
            return new() { ["description"] = "The files.", ["content"] = Bytes(ApiRoute.ArchiveType) };
        if (route.Kind == RouteKind.View)
            return new()
            {
                ["description"] = "The view.",
                ["content"] = Content(JsonType, _schemas.Of(DashboardJson.InfoOf(route.Forms.Single().Type))),
            };
        var content = new JsonObject();
        foreach (var forms in route.Forms.GroupBy(form => form.IsStream))
            content[forms.Key ? LineStream.ContentType : JsonType] = new JsonObject { ["schema"] = AnswerOf(forms) };
        return new() { ["description"] = $"What 'crux {route.Verb} --json' prints.", ["content"] = content };
    }

    private JsonObject AnswerOf(IEnumerable<AnswerForm> forms)
    {
        var answers = forms
            .Select(form => form.Type)
            .Distinct()
            .Select(type => _schemas.Of(CruxJson.InfoOf(type)))
            .ToList();
        var schema = answers is [var one] ? one : new() { ["anyOf"] = new JsonArray([.. answers]) };
        var warnings = new JsonObject
        {
            ["type"] = "object",
            ["properties"] = new JsonObject { ["warnings"] = ArrayOf(Typed("string")) },
        };
        return new() { ["allOf"] = new JsonArray(schema, warnings) };
    }
}
