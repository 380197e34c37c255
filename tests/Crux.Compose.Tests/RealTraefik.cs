using System.Diagnostics;
using System.Net;
using System.Text.Json.Nodes;

namespace Crux.Compose.Tests;

/// <summary>Runs a project's service <c>traefik</c> on loopback. A mock of Docker's API shows it the labels, and each service answers with its name.</summary>
internal sealed class RealTraefik : IAsyncDisposable
{
    public const string Missing =
        "This needs Traefik. Run ./test with micromamba installed, or set CRUX_TEST_TRAEFIK to its path.";

    private readonly List<LoopbackServer> _servers = [];
    private readonly Dictionary<string, JsonObject> _containers = [];
    private readonly Dictionary<string, int> _ports = [];
    private readonly HttpClient _client = new(
        new SocketsHttpHandler
        {
            AllowAutoRedirect = false,
            UseProxy = false,
            SslOptions =
            {
                RemoteCertificateValidationCallback = (_, certificate, _, _) =>
                    certificate?.Subject == "CN=TRAEFIK DEFAULT CERT",
            },
        }
    );
    private readonly JsonNode _service;
    private readonly Process _process;

    public RealTraefik(ComposeProject project)
    {
        var services = project.ToJson()["services"]!.AsObject();
        _service = services["traefik"]!;
        foreach (var (name, service) in services.Where(it => it.Key != "traefik"))
            _containers[name] = ContainerOf(project.Name, name, service!);
        _servers.Add(new(AnswerAsDocker));
        string[] flags =
        [
            .. _service["command"]!.AsArray().Select(word => OnLoopback($"{word}")),
            $"--providers.docker.endpoint=tcp://127.0.0.1:{_servers[^1].Port}",
            "--global.checknewversion=false",
            "--global.sendanonymoususage=false",
        ];
        _process = Process.Start(
            new ProcessStartInfo(Program!, flags) { RedirectStandardOutput = true, RedirectStandardError = true }
        )!;
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
    }

    /// <summary>Null if it is not installed.</summary>
    public static string? Program =>
        Environment.GetEnvironmentVariable("CRUX_TEST_TRAEFIK") is { Length: > 0 } path ? path : null;

    /// <summary>Whether Docker would publish this port of the container on all addresses.</summary>
    public bool IsPublic(string port) =>
        _service["ports"]!.AsArray().Any(it => $"{it!["target"]}" == port && it["host_ip"] is null);

    /// <summary>The name of the service that answers, or a status with its location.</summary>
    /// <param name="port">Of the container.</param>
    public async Task<string> AskAsync(string port, Uri url, CancellationToken cancellationToken)
    {
        using var request = new HttpRequestMessage(
            HttpMethod.Get,
            $"{url.Scheme}://127.0.0.1:{_ports[port]}{url.PathAndQuery}"
        );
        request.Headers.Host = url.Host;
        using var response = await _client.SendAsync(request, cancellationToken);
        return response.StatusCode == HttpStatusCode.OK
            ? await response.Content.ReadAsStringAsync(cancellationToken)
            : $"{(int)response.StatusCode} {response.Headers.Location}".TrimEnd();
    }

    public async ValueTask DisposeAsync()
    {
        _process.Kill();
        await _process.WaitForExitAsync();
        _process.Dispose();
        _client.Dispose();
        _servers.ForEach(server => server.Dispose());
    }

    private string OnLoopback(string flag)
    {
        if (flag.Split(".address=:") is not [var entryPoint, var port])
            return flag;
        using var free = new LoopbackServer(_ => "");
        _ports[port] = free.Port;
        return $"{entryPoint}.address=127.0.0.1:{free.Port}";
    }

    private JsonObject ContainerOf(string project, string name, JsonNode service)
    {
        var backend = new LoopbackServer(_ => name);
        _servers.Add(backend);
        var labels = service["labels"]!.DeepClone().AsObject();
        labels["com.docker.compose.project"] = project;
        labels["com.docker.compose.service"] = name;
        labels[$"traefik.http.services.{name}.loadbalancer.server.port"] = $"{backend.Port}";
        return new()
        {
            ["Id"] = name,
            ["Name"] = $"/{name}",
            ["State"] = new JsonObject { ["Running"] = true, ["Status"] = "running" },
            ["Config"] = new JsonObject { ["Labels"] = labels },
            ["HostConfig"] = new JsonObject { ["NetworkMode"] = "bridge" },
            ["NetworkSettings"] = JsonNode.Parse("""{"Networks": {"bridge": {"IPAddress": "127.0.0.1"}}}"""),
        };
    }

    private string? AnswerAsDocker(string path) =>
        path.Split('/') switch
        {
            [.., "containers", "json"] =>
                $"[{string.Join(',', _containers.Keys.Select(id => $$"""{"Id": "{{id}}"}"""))}]",
            [.., "containers", var id, "json"] => _containers[id].ToJsonString(),
            [.., "events"] => null,
            _ => """{"Version": "25.0.0", "ApiVersion": "1.44"}""",
        };
}
