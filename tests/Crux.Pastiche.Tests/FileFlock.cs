using System.Collections.Concurrent;
using System.Security.Cryptography;
using Crux.Contracts.Files;
using Crux.Node;
using Crux.Node.Systems;
using Crux.Node.Tests.Systems;
using Crux.Pastiche.Hosting;
using Crux.System.Tests.Lab;
using Google.Protobuf;
using Grpc.Core;

namespace Crux.Pastiche.Tests;

/// <summary>Real nodes that run pastiche, with the calls and the views of their disks that tests need.</summary>
internal sealed class FileFlock : IAsyncDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(90);

    private readonly ConcurrentDictionary<string, string> _folders = new();

    /// <param name="racks">One letter for each node.</param>
    public FileFlock(TimeSpan repairDelay, string racks = "", Action<int, FileCacheOptions>? configure = null) =>
        Nodes = new SystemsFlock(new SystemEntry("pastiche", context =>
            {
                _folders[context.Facts.Name] = Path.Join(context.FlockDirectory, "pastiche");
                return new PasticheSystem(
                    context,
                    info: null,
                    new PasticheOptions
                    {
                        RepairDelay = repairDelay,
                        MaintenancePeriod = TimeSpan.FromHours(1),
                        FanOut = 2,
                    }
                );
            }))
        {
            Configure = (number, options) =>
            {
                options.Rack = number <= racks.Length ? $"{racks[number - 1]}" : "";
                configure?.Invoke(number, options.Files);
            },
        };

    public SystemsFlock Nodes { get; }

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public static byte[] Content(int seed, int sizeBytes = 300_000)
    {
        var bytes = new byte[sizeBytes];
        new Random(seed).NextBytes(bytes);
        return bytes;
    }

    public static Checksum SumOf(byte[] content) => Checksum.FromHash(SHA256.HashData(content));

    public static Task UntilAsync(Func<bool> holds, string what) =>
        Eventually.HoldsAsync(Limit, () => holds() ? null : what, Cancel);

    public string FolderOf(int node) => _folders[$"n{node}"];

    public string PathOf(int node, Checksum sum) => Path.Join(FolderOf(node), "v1", sum.Hex);

    public IEnumerable<string> NamesOn(int node) =>
        Directory.GetFiles(Path.Join(FolderOf(node), "v1")).Select(path => Path.GetFileName(path));

    /// <summary>The running nodes with exactly these bytes on their disks.</summary>
    public List<int> HoldersOf(byte[] content) =>
        [
            .. Nodes
                .Nodes.Select(node => Nodes.NumberOf(node.Id))
                .Where(node =>
                    PathOf(node, SumOf(content)) is var path
                    && File.Exists(path)
                    && File.ReadAllBytes(path).SequenceEqual(content)
                ),
        ];

    public PasticheSystem On(int node) => Nodes[node].GetSystem<PasticheSystem>();

    public FileDesk.FileDeskClient Desk(int node) => new(Nodes.Connect(Nodes[node]));

    /// <summary>Puts a file through a node's socket, and returns the last reply.</summary>
    public async Task<PutReply> PutAsync(int node, byte[] content, Checksum? claimed = null)
    {
        using var call = Desk(node).Put(cancellationToken: Cancel);
        await call.RequestStream.WriteAsync(
            new PutRequest
            {
                Header = new HeldFile { Checksum = (claimed ?? SumOf(content)).ToString(), SizeBytes = content.Length },
            },
            Cancel
        );
        await call.ResponseStream.MoveNext(Cancel);
        foreach (var chunk in call.ResponseStream.Current.SendContent ? content.Chunk(PasticheLimits.ChunkBytes) : [])
            await call.RequestStream.WriteAsync(new PutRequest { Data = ByteString.CopyFrom(chunk) }, Cancel);
        await call.RequestStream.CompleteAsync();
        return await call.ResponseStream.ReadAllAsync(Cancel).LastAsync(Cancel);
    }

    /// <summary>Stores a file on exactly these nodes.</summary>
    public async Task<Checksum> SeedAsync(byte[] content, params int[] nodes)
    {
        foreach (var node in nodes)
        {
            using var incoming = On(node).Parts.Intake.NewFile();
            using var stream = new MemoryStream(content);
            await incoming.OpenAsync(content.Length, Cancel);
            await incoming.ReceiveAsync(buffer => stream.ReadAsync(buffer, Cancel), [], Cancel);
            await incoming.CommitAsync();
        }
        return SumOf(content);
    }

    public Holder HolderOf(int node) => On(node).Parts.Network.Self;

    /// <summary>Runs a task through node 1, and returns each node's problem or else its outcome, by name.</summary>
    public async Task<List<string>> RunAsync(FileAction action, Checksum sum, params IEnumerable<Holder> nodes)
    {
        using var call = Desk(1)
            .Run(
                new FileTask
                {
                    Checksum = sum.ToString(),
                    Action = action,
                    Nodes = { nodes },
                },
                cancellationToken: Cancel
            );
        return await call
            .ResponseStream.ReadAllAsync(Cancel)
            .SelectMany(progress => progress.Nodes)
            .Where(node => node.Outcome.Length > 0)
            .OrderBy(node => node.Name)
            .Select(node => node.Problem.Length > 0 ? node.Problem : node.Outcome)
            .ToListAsync(Cancel);
    }

    public ValueTask DisposeAsync() => Nodes.DisposeAsync();
}
