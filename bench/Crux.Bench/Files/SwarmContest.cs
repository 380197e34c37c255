using System.Diagnostics;
using System.Security.Cryptography;
using System.Text;
using Crux.System.Tests.Lab;
using static System.FormattableString;

namespace Crux.Bench.Files;

/// <summary>One file from one seed to twelve nodes on shaped links: by pastiche, and by BitTorrent.</summary>
internal static class SwarmContest
{
    private const int Receivers = 12,
        SizeBytes = 256_000_000,
        Megabits = 200,
        PieceBytes = 512 << 10,
        TorrentPort = 6881;

    public static Bench Bench { get; } =
        new(
            "swarm",
            "Thirteen daemons in network namespaces, on the same cores and disk, with links shaped in both directions. One copy is curl from nginx, "
                + "without TLS or a disk. Crux's times include starting crux, TLS, verification and fsync.",
            RunAsync
        );

    private static async Task<IReadOnlyList<Row>> RunAsync(CancellationToken cancellationToken)
    {
        await using var flock = await LabFlock.CreateAsync(Receivers + 1, cancellationToken);
        var lab = new FileLab(flock, cancellationToken);
        var sum = lab.Write("file", SizeBytes);
        await flock.Lab.ShapeAsync(Megabits, cancellationToken);
        await lab.StartNginxAsync();
        await lab.StartFlockAsync();
        Task<double> TimeOneCopyAsync() =>
            lab.ShellAsync(flock.Nodes[1].Host, $"curl -sSf -o /dev/null http://{lab.Seed.Host.Address}/file");
        var oneCopy = await TimeOneCopyAsync();
        async Task<(double Seconds, string Cost)> SpreadAsync(string file)
        {
            (double Cpu, double Bytes) Used() =>
                (flock.Nodes.Sum(node => node.Process.CpuSeconds), flock.Lab.Hosts.Sum(host => host.ReceivedBytes()));
            var (before, seconds, after) = (Used(), await lab.SpreadAsync(file), Used());
            return (
                seconds,
                Invariant(
                    $"{after.Cpu - before.Cpu:0} s of CPU, {(after.Bytes - before.Bytes) / Receivers / SizeBytes:0.00}x the file's bytes received"
                )
            );
        }
        // During the first file, each of the daemons also compiles its hot code.
        var runs = new[]
        {
            ("the daemons' first file", await SpreadAsync(sum)),
            ("their second file", await SpreadAsync(lab.Write("file", SizeBytes))),
        };
        // On few cores, the daemons' CPU limits the full rate.
        await flock.Lab.ShapeAsync(Megabits / 2, cancellationToken);
        var (slowCopy, slow) = (await TimeOneCopyAsync(), await SpreadAsync(lab.Write("file", SizeBytes)));
        await flock.Lab.ShapeAsync(Megabits, cancellationToken);
        foreach (var node in flock.Nodes)
            node.Process.Signal(LabSignal.Kill);
        var aria2 = FileLab.Find("aria2c") is null
            ? (double?)null
            : await TimeTorrentAsync(flock.Lab, lab, cancellationToken);
        var rows = new List<Row>();
        foreach (var (which, (crux, cost)) in runs)
        {
            var what = $"256 MB to {Receivers} nodes at {Megabits} Mbit/s, {which}";
            rows.Add(
                new(
                    what,
                    Invariant($"{crux / oneCopy:0.00}x one copy: {crux:0.0} s against {oneCopy:0.0} s; {cost}"),
                    "<= 1.3x",
                    crux / oneCopy <= 1.3
                )
            );
            if (aria2 is null)
                continue;
            var result = Invariant($"{crux / aria2:0.00}x aria2's {aria2:0.0} s");
            rows.Add(
                new("the same beside aria2, which neither encrypts nor flushes", result, "<= 0.8x", crux / aria2 <= 0.8)
            );
        }
        return
        [
            .. rows,
            Row.OfCount(
                $"a third file at {Megabits / 2} Mbit/s",
                Invariant(
                    $"{slow.Seconds / slowCopy:0.00}x one copy: {slow.Seconds:0.0} s against {slowCopy:0.0} s; {slow.Cost}"
                )
            ),
        ];
    }

    private static async Task<double> TimeTorrentAsync(NetLab net, FileLab lab, CancellationToken cancellationToken)
    {
        WriteTorrent(net, lab);
        var hook = net.Directory.In("done.sh");
        File.WriteAllText(hook, "#!/bin/sh\ntouch \"$3.done\"\n");
        File.SetUnixFileMode(hook, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        LabProcess Start(LabHost host, string folder) =>
            host.Start(
                $"aria2-{host.Name}",
                "aria2c",
                [
                    "--no-conf",
                    "--enable-dht=false",
                    "--bt-enable-lpd=false",
                    "--seed-ratio=0",
                    "--file-allocation=falloc",
                    "--check-integrity",
                    "--bt-request-peer-speed-limit=100M",
                    $"--listen-port={TorrentPort}",
                    $"--on-bt-download-complete={hook}",
                    $"--dir={folder}",
                    "file.torrent",
                ]
            );
        Task WhenDoneAsync(LabProcess process, string folder) =>
            Eventually.HoldsAsync(
                FileLab.Limit,
                () => File.Exists(Path.Join(folder, "file.done")) ? null : $"{process.Name} is not done.",
                cancellationToken
            );
        await WhenDoneAsync(Start(net.Hosts[0], lab.Offered), lab.Offered);
        var watch = Stopwatch.StartNew();
        await Task.WhenAll(
            net.Hosts.Skip(1)
                .Select(host => WhenDoneAsync(Start(host, net.Directory.In(host.Name)), net.Directory.In(host.Name)))
        );
        return watch.Elapsed.TotalSeconds;
    }

    // The tracker is a file on nginx that names every host.
    private static void WriteTorrent(NetLab net, FileLab lab)
    {
        static string Bencoded(byte[] bytes) => $"{bytes.Length}:{Encoding.Latin1.GetString(bytes)}";
        var peers = Bencoded([
            .. net.Hosts.SelectMany(host =>
                (byte[])[.. host.Address.GetAddressBytes(), TorrentPort >> 8, TorrentPort & 0xFF]
            ),
        ]);
        var pieces = Bencoded([
            .. File.ReadAllBytes(Path.Join(lab.Offered, "file"))
                .Chunk(PieceBytes)
                .SelectMany(piece => CryptographicOperations.HashData(HashAlgorithmName.SHA1, piece)),
        ]);
        var tracker = Bencoded(Encoding.ASCII.GetBytes($"http://{lab.Seed.Host.Address}/announce"));
        File.WriteAllText(Path.Join(lab.Offered, "announce"), $"d8:intervali5e5:peers{peers}e", Encoding.Latin1);
        File.WriteAllText(
            net.Directory.In("file.torrent"),
            $"d8:announce{tracker}4:infod6:lengthi{SizeBytes}e4:name4:file12:piece lengthi{PieceBytes}e6:pieces{pieces}ee",
            Encoding.Latin1
        );
    }
}
