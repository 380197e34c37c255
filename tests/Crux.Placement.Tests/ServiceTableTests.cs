using Crux.Intent;
using Crux.Intent.Lists;
using Crux.Intent.Snapshots;
using Crux.Placement.Tests.Simulation;
using Crux.Scheduling;
using Google.Protobuf;

namespace Crux.Placement.Tests;

/// <summary>Each service's own signature, and what travels between proctor and a dean.</summary>
public sealed class ServiceTableTests
{
    private const string List = """
        let east = rack in ["r0", "r1"]   # unused by db1
        let big = east and not (memory < 512MiB)
        let unused = all
        run db1 x2 apart rack { exec "/db" "-p" "${port.sql}"
          port sql = 5432
          check tcp on sql
        }
        run web1 x(size(big) - 1) where big prefer near db1 (-20) after 50% of db1 {
          env A = "a \"b\" # c\n$${d}"
          file "f" from "t"
          update canary 1 for 5s, 50%, all
        }
        every "0 2 * * *" in "Europe/Berlin" run dump1 { exec "/dump" }
        """;

    private static readonly ListBody Body = new(SimulatedFlock.Body(List)) { Templates = { ["t"] = "${node.name}" } };

    [Fact]
    public void Each_service_of_a_table_is_signed_and_means_what_it_means_in_the_whole_list()
    {
        var (whole, table) = Sign(Body);
        var split = ServiceTables.Split(whole, table, earlier: null)!;

        Assert.Equal(whole.List.Services.Select(Describe), split.Services.Select(Describe));
        Assert.All(split.Services, service => Assert.Null(SimulatedFlock.Signatures.CheckService(service)));

        static string Describe(ListedService service) =>
            $"{service.Digest} {string.Join('|', service.Lines)} {service.Statement.Sets().Count()}";
    }

    // A stored table is verified against these bytes for ever.
    [Fact]
    public void The_bytes_that_a_services_signature_covers_are_fixed()
    {
        var (whole, table) = Sign(
            new(SimulatedFlock.Body("let a = all\nlet b = all\nrun web1 on b { file \"f\" from \"t\" }"))
            {
                Templates = { ["t"] = "x" },
            }
        );
        var body = ServiceTables.Split(whole, table, earlier: null)!.Services[0].Sources.List!.Signed!.Body;

        var source = "let b = all\nrun web1 on b { file \"f\" from \"t\" }"u8.ToArray();
        var artifact = Body.Artifacts[0].ToByteArray();
        Assert.Equal(
            [
                8,
                1,
                18,
                4,
                .. "shop"u8,
                26,
                (byte)source.Length,
                .. source,
                34,
                (byte)artifact.Length,
                .. artifact,
                42,
                6,
                10,
                1,
                .. "t"u8,
                18,
                1,
                .. "x"u8,
            ],
            body.ToArray()
        );
    }

    [Fact]
    public void No_change_to_a_table_gives_a_signed_service_that_the_operator_did_not_write()
    {
        var (whole, table) = Sign(Body);
        var written = ServiceTables
            .Split(whole, table, earlier: null)!
            .Services.Select(it => it.Sources.List!.List.Body)
            .ToList();
        var random = new Random(1);
        for (var round = 0; round < 1_000; round++)
        {
            var bytes = table.ToByteArray();
            bytes[random.Next(bytes.Length)] ^= (byte)random.Next(1, 256);
            var intent = new IntentSnapshot().After(
                new(1, [new(IntentKeys.Lists + "shop", whole.Bytes), new(IntentKeys.Tables + "shop", bytes)])
            );

            var accepted = intent.Services.Where(service => SimulatedFlock.Signatures.CheckService(service) is null);
            Assert.All(accepted, service => Assert.Contains(service.Sources.List!.List.Body, written.Append(Body)));
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void An_update_lasts_until_its_list_is_applied_again_whichever_document_it_names(bool namesWholeList)
    {
        var flock = new SimulatedFlock(2);
        flock.Run(2);
        flock.Apply("run web1 x2");
        flock.RunUntil("done");
        var named = namesWholeList
            ? flock.Proctor.Intent.Lists["shop"].Document
            : flock.Proctor.Catalog.Services["web1"].Listed.Sources.List;
        var update = new UpdateBody
        {
            Version = 1,
            List = named!.Hash,
            Artifact = ListFormat.ArtifactOf(SimulatedFlock.Build(2)),
            Newest = "web1_2",
        };
        flock.Write(IntentKeys.Updates + "web1", SimulatedFlock.Sign(ListFormat.UpdateKind, update, key: null));
        flock.RunUntil("done");
        Assert.Equal("22", flock.Versions);

        flock.Apply("run web1 x2\nrun other1 { exec \"/other\" }");
        flock.RunUntil("done");
        Assert.Equal("11", flock.Versions);
    }

    [Fact]
    public void A_share_of_any_size_crosses_a_stream_in_messages_that_a_node_accepts()
    {
        var (stream, random) = (new SimulatedStream(), new Random(1));
        for (var round = 0; round < 20; round++)
        {
            var values = Enumerable
                .Range(0, round == 7 ? 200 : random.Next(2))
                .ToDictionary(index => $"s{index}/key", _ => new string('a', 60_000));
            var assignments = Enumerable
                .Range(0, 30)
                .Where(_ => random.Next(2) == 0)
                .Select(serial => new Assignment { Serial = (ulong)serial });
            var share = new Share
            {
                Generation = (ulong)round,
                Assignments = { assignments },
                Duties = new() { EnvoyValues = { values } },
            };

            stream.Carry(share);
            Assert.Equal(
                (share.Generation, values.Count),
                (stream.LastShare!.Generation, stream.LastShare.Duties.EnvoyValues.Count)
            );
        }
    }

    private static (Document Whole, ServiceTable Table) Sign(ListBody body)
    {
        var signed = SimulatedFlock.Sign(ListFormat.Kind, body, key: null);
        return (new Document(signed), SimulatedFlock.TableOf(signed)!);
    }
}
