using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using System.Text.Json.Nodes;
using Crux.Cli.Api;
using Crux.Cli.Tests.Hordes;

namespace Crux.Cli.Tests.Api;

/// <summary>Walks every route on the socket of a node, whose user may do everything. So only the server's key limits a request.</summary>
public sealed class RoleTests(HordeFlock flock) : IClassFixture<HordeFlock>
{
    /// <summary>Their handlers check the signature of the document that they get.</summary>
    private static readonly string[] SelfSigned =
    [
        "Operator/PlaceOrder",
        "RuleDesk/PlaceRules",
        "HordeDesk/Change",
        "CommandDesk/Run",
    ];

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private string Socket => $"--socket {flock.Flock[1].SocketPath}";

    [Fact]
    public void Every_route_has_an_example_or_only_reads()
    {
        var changing = RouteExamples.Working(_ => "").Concat(RouteExamples.Failing()).Select(example => example.Verb);
        var verbs = ApiRun.Routes.Where(route => route.Kind != RouteKind.View).Select(route => route.Verb);
        Assert.Empty(verbs.Except(changing).Except(RouteExamples.Reading));
    }

    [Fact]
    public async Task Every_change_needs_its_role_and_is_audited()
    {
        await flock.Root.RunAsync($"operator key otto --out {flock.Flock.Folder}");
        await flock.Root.RunAsync($"operator key vera --out {flock.Flock.Folder}");
        await flock.Root.RunAsync($"operator add vera --role view --key {flock.At("vera.operator.pub")}");
        WriteCertificate();
        await using var root = await ApiRun.StartAsync($"{Socket} --operator-key {flock.Flock.KeyPath}");
        await using var viewer = await ApiRun.StartAsync($"{Socket} --operator-key {flock.At("vera.operator")}");
        await using var keyless = await ApiRun.StartAsync(Socket);
        var working = RouteExamples.Working(name => File.ReadAllText(flock.At(name))).ToList();
        var faults = new List<string>();
        foreach (var (index, (verb, values)) in working.Concat(RouteExamples.Failing()).Index())
        {
            var entries = await CountAuditAsync();
            flock.Spy.Reached.Clear();
            foreach (var route in ApiRun.Routes.Where(route => route.Verb == verb && route.Kind != RouteKind.Terminal))
            {
                await SendAsync(viewer, route, values);
                await SendAsync(keyless, route, values);
            }

            if (flock.Spy.Reached.Except(SelfSigned).Any() || await CountAuditAsync() != entries)
                faults.Add($"{verb} needs no role for {string.Join(", ", flock.Spy.Reached.Distinct())}.");
            if (index >= working.Count)
                continue;
            var (isDone, answer) = await SendAsync(root, ApiRun.Routes.Last(route => route.Verb == verb), values);
            if (!isDone || await CountAuditAsync() == entries)
                faults.Add($"{verb} {(isDone ? "is not audited" : "fails")}: {answer}");
        }

        Assert.True(faults.Count == 0, string.Join('\n', faults));

        // The trail can hold the arguments of 'exec', which may be secrets.
        await root.AskAsync(
            "POST commands/info/list",
            new { prefix = Store.AuditKeys.HordeActions },
            part: Store.AuditKeys.HordeActions + "/"
        );
        var shown = await viewer.AskAsync("POST commands/info/list", new { prefix = Store.AuditKeys.HordeActions });
        Assert.DoesNotContain(Store.AuditKeys.HordeActions + "/", shown.ToJsonString());
    }

    [Fact]
    public async Task The_other_routes_change_nothing_and_need_no_key()
    {
        string[] endless = ["watch", "info watch"];
        await using var root = await ApiRun.StartAsync($"{Socket} --operator-key {flock.Flock.KeyPath}");
        await using var keyless = await ApiRun.StartAsync(Socket);
        var reading = ApiRun.Routes.Where(route =>
            route.Kind == RouteKind.View || RouteExamples.Reading.Except(endless).Contains(route.Verb)
        );
        foreach (var route in reading)
        {
            var needed = route.Parameters.Where(it => it.IsRequired || it.Name == route.Variable);
            var values = needed.ToDictionary(it => it.Name, _ => "web1");
            flock.Spy.Reached.Clear();
            await SendAsync(root, route, values);
            Assert.True(flock.Spy.Reached.IsEmpty, $"{route.Path} calls {string.Join(", ", flock.Spy.Reached)}.");
            Assert.DoesNotContain(
                "\"message\":\"Changes need an operator key",
                (await SendAsync(keyless, route, values)).Answer
            );
        }
    }

    [Fact]
    public async Task A_key_of_a_horde_has_the_rights_of_its_role_there()
    {
        await flock.Root.RunAsync("horde create shop --nodes all");
        await flock.GrantAsync("pia", "publish", "--horde shop");
        await using var pia = await ApiRun.StartAsync($"{Socket} --operator-key {flock.At("pia.operator")}");
        await pia.AskAsync("PUT programs/page1_1?horde=shop", "#!/bin/sh\n");
        await pia.AskAsync("POST commands/muster/rm?horde=shop", new { instance = "page1_1" }, 403);
        await pia.AskAsync("POST commands/info/put", new { key = "word", value = "one" }, 403);
    }

    // A route of a resource takes the values that it shares with its command.
    private static async Task<(bool IsDone, string Answer)> SendAsync(ApiRun api, ApiRoute route, object example)
    {
        var values = JsonSerializer.SerializeToNode(example)!.AsObject();
        var file = (values["file"] ?? values["path"]) is JsonObject sent ? (string)sent["text"]! : "";
        if (route.Kind == RouteKind.List && file.Length > 0)
            values = new() { ["list"] = "shop", ["source"] = file };
        var path = route.Path[1..];
        if (route.Variable is { } name)
        {
            path = path.Replace($"{{{name}}}", (string)values[name]!);
            values.Remove(name);
        }

        if (route.Method == "GET" || route.Kind == RouteKind.Archive)
            path += $"?{string.Join('&', values.Select(it => $"{it.Key}={it.Value}"))}";
        using var request = new HttpRequestMessage(new(route.Method), path);
        request.Content = route.HasJsonBody ? new StringContent(values.ToJsonString()) : new StringContent(file);
        using var response = await api.Client.SendAsync(request, Cancel);
        return (response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync(Cancel));
    }

    private async Task<int> CountAuditAsync()
    {
        var audit = JsonNode.Parse((await flock.Root.RunAsync("audit --json")).Out)!.AsObject();
        return audit
            .Where(part => part.Key != "warnings")
            .Select(part => part.Value)
            .OfType<JsonArray>()
            .Sum(entries => entries.Count);
    }

    private void WriteCertificate()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=shop.example", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName("shop.example");
        request.CertificateExtensions.Add(names.Build());
        using var certificate = request.CreateSelfSigned(
            DateTimeOffset.UtcNow.AddDays(-1),
            DateTimeOffset.UtcNow.AddDays(30)
        );
        flock.Write("a.pem", certificate.ExportCertificatePem());
        flock.Write("a.key", key.ExportPkcs8PrivateKeyPem());
    }
}
