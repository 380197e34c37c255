using System.Text;
using Crux.Cli.Tests.Manifests;
using Crux.Documents;
using Crux.Intent;
using Crux.Intent.Lists;
using Crux.Intent.Muster;
using Crux.Node.Security;
using Crux.Operations;
using Crux.Pastiche;
using Crux.Placement;
using Crux.Placement.Muster;
using Crux.Scheduling;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;

namespace Crux.Cli.Tests.Hordes;

/// <summary>Every gRPC method of a node, called with the key of another horde's admin.</summary>
public sealed class ScopeTests(HordeFlock flock) : IClassFixture<HordeFlock>
{
    private const string Marker = "confidential";

    /// <summary>All that an admin may call in its own horde. A method that is added here needs a scope that has been thought through.</summary>
    private const string Scoped = """
        AlertDesk: Check
        CommandDesk: PlaceOneOff Run
        FileDesk: Get List Put
        HealthDesk: Show
        HordeDesk: Change GetAccess ListAudit ListPeers Read
        Info: Get List
        ManifestAdmin: Commit Compare Delete Explain
        MonitorDesk: GetOverview SetLevel Survey
        MusterDesk: List ListRetention Publish Remove SetRetention
        Operator: GetAuthority GetKeys GetStatus ListMembers ListServices
        Placements: AllowStop Apply CheckStops ControlRollout Delete Force GetHistory GetLists GetRevision GetState MoveVolume Preview PromoteVolume ReadLogs ReleaseVolume Restart RunJob Update
        ProxyDesk: Connect
        Reeve: Find
        """;

    /// <summary>One type of each assembly that has gRPC services.</summary>
    private static readonly Type[] Markers =
    [
        typeof(Protos.Operator),
        typeof(Store.IGroupInfo),
        typeof(FileDesk),
        typeof(Gateway.ProxyDesk),
        typeof(Placements),
        typeof(Crux.Hordes.HordeDesk),
        typeof(Crux.Overlay.Overlays),
        typeof(Crux.Monitoring.MonitorDesk),
    ];

    private static readonly List<MethodDescriptor> Methods =
    [
        .. Markers
            .SelectMany(type => type.Assembly.GetTypes())
            .Where(type => type.IsAbstract && type.IsSealed)
            .Select(type => type.GetProperty("Descriptor")?.GetValue(null))
            .OfType<ServiceDescriptor>()
            .SelectMany(service => service.Methods)
            .OrderBy(it => $"{it.Service.Name} {it.Name}", StringComparer.Ordinal),
    ];

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task An_operator_of_one_horde_sees_and_changes_nothing_elsewhere()
    {
        var checksum = await FillAsync();
        await flock.GrantAsync("eve", "admin", "--horde other");
        using var remote = new RemoteNode(
            flock.Host,
            flock.At("eve.operator"),
            flock.Flock[1].Id.ToString(),
            OperatorShell.Limit
        );
        using var node = await NodeConnection.OpenAsync(remote, OperatorShell.Limit, Cancel);
        var (before, reached) = (await ReadOthersAsync(), new List<MethodDescriptor>());
        string[] names =
        [
            "",
            "shop",
            "mill",
            "web1",
            "shop--web1",
            $"web1_1.{Marker}",
            "front",
            "shop--front",
            "crux/",
            "crux/manifests/",
            "crux/manifests/shop--web1",
            "crux://shop/web1",
            checksum,
        ];

        foreach (var method in Methods)
        {
            foreach (var horde in new[] { "shop", "mill", "" })
                Assert.True(
                    (await CallAsync(node, method, horde, Request(method.InputType, ""))).Status.StatusCode
                        is StatusCode.PermissionDenied
                            or StatusCode.Unimplemented,
                    $"{method.FullName} in '{horde}'"
                );
            if (
                method.Service.Name == "Federation"
                || (await CallAsync(node, method, "other", Request(method.InputType, ""))).Status is var status
                    && (status.StatusCode == StatusCode.Unimplemented || status.Detail.Contains("whole flock"))
            )
                continue;
            reached.Add(method);
            foreach (var name in names)
            {
                var (outcome, text) = await CallAsync(node, method, "other", Request(method.InputType, name));
                Assert.False(
                    outcome.StatusCode is StatusCode.Unknown or StatusCode.DeadlineExceeded
                        || text.Contains(Marker)
                        || text.Contains(checksum),
                    $"{method.FullName} with '{name}': {outcome} {text}"
                );
            }
        }
        await TrySignedDocumentsAsync(node, checksum);

        Assert.Equal(
            Scoped,
            string.Join(
                '\n',
                reached.GroupBy(it => it.Service.Name, it => it.Name).Select(it => $"{it.Key}: {string.Join(' ', it)}")
            )
        );
        Assert.Equal(before, await ReadOthersAsync());
    }

    // Every text has the name, and every enum its second value after the default, which for a survey is the events.
    private static IMessage Request(MessageDescriptor type, string name)
    {
        var message = type.Parser.ParseFrom([]);
        foreach (
            var field in type
                .Fields.InFieldNumberOrder()
                .Where(field =>
                    !field.IsRepeated && field.Name is not ("set_level" or "node" or "version" or "grep" or "index")
                )
        )
        {
            if (
                field.FieldType switch
                {
                    FieldType.String => name,
                    FieldType.Message => Request(field.MessageType, name),
                    FieldType.Enum => 2,
                    FieldType.Int32 => 500,
                    _ => default(object),
                } is
                { } value
            )
                field.Accessor.SetValue(message, value);
        }
        return message;
    }

    private static async Task<(Status Status, string Replies)> CallAsync(
        NodeConnection node,
        MethodDescriptor method,
        string horde,
        IMessage request
    )
    {
        var (raw, replies) = (Marshallers.Create<byte[]>(bytes => bytes, bytes => bytes), "");
        using var call = node.Invoker.AsyncServerStreamingCall(
            new Method<byte[], byte[]>(MethodType.ServerStreaming, method.Service.FullName, method.Name, raw, raw),
            null,
            node.Within(Cancel).WithHeaders([new(HordeNames.Header, horde)]),
            request.ToByteArray()
        );
        try
        {
            await foreach (var reply in call.ResponseStream.ReadAllAsync(Cancel))
                replies += Encoding.Latin1.GetString(reply);
            return (Status.DefaultSuccess, replies);
        }
        catch (RpcException problem)
        {
            return (problem.Status, replies);
        }
    }

    private async Task TrySignedDocumentsAsync(NodeConnection node, string checksum)
    {
        using var key = OperatorKey.Read(flock.At("eve.operator"));
        var record = new MusterRecord
        {
            Horde = "other",
            Api = "copy1",
            Instance = "copy1_1",
            Checksum = checksum,
            Exec = "web.sh",
        };
        (string Method, IMessage Request)[] calls =
        [
            ("Publish", new PublishRequest { Document = Sign(MusterRules.Kind, record) }),
            (
                "Apply",
                new ApplyRequest
                {
                    Document = Sign(
                        ListFormat.Kind,
                        new ListBody
                        {
                            Version = 2,
                            Horde = "other",
                            Name = "copy",
                            Source = "run copy1",
                            Artifacts = { ListFormat.ArtifactOf(record) },
                        }
                    ),
                }
            ),
            (
                "Apply",
                new ApplyRequest
                {
                    Document = Sign(
                        ListFormat.Kind,
                        new ListBody
                        {
                            Version = 2,
                            Horde = "shop",
                            Name = "front",
                            Source = "run x1 { exec \"/bin/true\" }",
                        }
                    ),
                }
            ),
            // The answer would name the instances of other hordes.
            ("Placements.CheckStops", new StopQuery { OwnNode = true }),
            ("Placements.CheckStops", new StopQuery { DroppedServices = { "shop--web1" } }),
        ];
        // Announcing a file without sending it proves nothing.
        await CallAsync(
            node,
            FileDesk.Descriptor.FindMethodByName("Put"),
            "other",
            new PutRequest { Header = new() { Checksum = checksum } }
        );
        foreach (var (name, request) in calls)
        {
            var method = Methods.Single(it => it.FullName.EndsWith($".{name}", StringComparison.Ordinal));
            Assert.Equal(
                StatusCode.PermissionDenied,
                (await CallAsync(node, method, "other", request)).Status.StatusCode
            );
        }

        // Through the socket, where only the signature is checked.
        foreach (var horde in new[] { "shop", "mill" })
        {
            var eve = $"--horde {horde} --operator-key {flock.At("eve.operator")}";
            await flock.Root.RunAsync(
                $"apply {flock.Write("own.khan", "run x1 x0 { exec \"/bin/true\" }")} {eve}",
                "no operator",
                ExitCode.Refused
            );
            await flock.Root.RunAsync($"manifest set x1 a=b {eve}", "no operator", ExitCode.Refused);
            await flock.Root.RunAsync($"publish {flock.At("web.sh")} --as x1_1 {eve}", "operator", ExitCode.Refused);
        }

        ByteString Sign(string kind, IMessage body) =>
            ByteString.CopyFrom(SignedDocument.Sign(key.Signer, kind, "tests/mill", body.ToByteArray()));
    }

    private async Task<string> FillAsync()
    {
        var checksum = "";
        await flock.Root.RunAsync("horde create shop --nodes all");
        await flock.Root.RunAsync("horde create other --nodes all");
        foreach (var horde in new[] { "shop", "mill" })
        {
            checksum = (
                await flock.Root.RunAsync(
                    $"publish {flock.Write("web.sh", $"#!/bin/sh\n# {Marker}\n")} --as web1_1.{Marker} --horde {horde} --json"
                )
            )
                .Json.GetProperty("checksum")
                .GetString()!;
            await flock.Root.RunAsync($"manifest set web1 note={Marker} --horde {horde}");
            await flock.Root.RunAsync(
                $"apply {flock.Write("front.khan", $"run web1 where label({Marker})")} --horde {horde}"
            );
        }
        return checksum;
    }

    // Without what proctor writes by itself.
    private async Task<List<string>> ReadOthersAsync() =>
        [
            .. (await flock.Root.RunAsync("info list crux/ --json"))
                .Json.GetProperty("entries")
                .EnumerateArray()
                .Select(it => $"{it.GetProperty("key")} {it.GetProperty("revision")}")
                .Where(it => !it.Contains("/other") && !it.Contains("/rollouts")),
        ];
}
