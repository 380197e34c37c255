using Crux.Bench.Placement;

namespace Crux.Bench.Ingress;

/// <summary>One large upload or download at a time, through the ingress and through nginx.</summary>
internal sealed class LargeBodies(IngressLab lab)
{
    public static readonly string Story =
        "curl moves 1 GiB in HTTP/1.1 over TLS to and from a Python instance; nginx streams it with buffers of 64 KiB, and uses no disk. "
        + $"Medians of {ProgramsContest.Rounds} runs in turns.";

    private const long Bytes = 1 << 30;

    /// <summary>A gateway that grows by no more than this counts as flat.</summary>
    private const int MaxGrowthMiB = 32;

    private const string Server = """
        import http.server
        block = bytearray(1 << 20)
        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                blocks = 1024 if self.path == '/big' else 0
                self.answer(blocks * len(block))
                for _ in range(blocks):
                    self.wfile.write(block)
            def do_PUT(self):
                left = int(self.headers['Content-Length'])
                while left:
                    if not (count := self.rfile.readinto(memoryview(block)[:min(left, len(block))])):
                        return
                    left -= count
                self.answer(0)
            def answer(self, length):
                self.send_response(200)
                self.send_header('Content-Length', length)
                self.end_headers()
        http.server.HTTPServer(('', 5203), Handler).serve_forever()
        """;

    private const string List = """
        run big1 where name == "node1" {
          exec "/usr/bin/python3" "big.py"
          file "big.py" from "big.py"
          port http = 5203
          route "big.shop.internal"
        }
        """;

    public async Task<Row[]> CompareAsync()
    {
        await lab.WriteAsync("big.py", Server);
        await lab.ApplyAsync("big", List);
        await lab.WaitForAsync("https://big.shop.internal/");
        var found = await lab.OnAsync(
            0,
            $"truncate -s {Bytes} zeros; pgrep -f '[g]ateway --launcher {lab.Flock.Nodes[0].StateDirectory}'"
        );
        var gateway = $"/proc/{found.Trim()}";
        // This makes the kernel forget the earlier peak.
        await File.WriteAllTextAsync($"{gateway}/clear_refs", "5", lab.Cancellation);
        var before = await ReadPeakMiBAsync(gateway);
        var up = await ProgramsContest.InTurnsAsync(IngressLab.Ours, IngressLab.Nginx, port =>
            MoveAsync(port, "upload", "-H Expect: -T zeros")
        );
        var down = await ProgramsContest.InTurnsAsync(IngressLab.Ours, IngressLab.Nginx, port =>
            MoveAsync(port, "download", "")
        );
        var peak = await ReadPeakMiBAsync(gateway);
        return
        [
            IngressLab.AtLeast("an upload of 1 GiB", up, "nginx", 0.9, "MB/s"),
            IngressLab.AtLeast("a download of 1 GiB", down, "nginx", 0.9, "MB/s"),
            new(
                "what the gateway's resident memory gains meanwhile, at its peak",
                FormattableString.Invariant($"{peak - before:0} MiB, from {before:0} MiB"),
                $"<= {MaxGrowthMiB} MiB",
                peak - before <= MaxGrowthMiB
            ),
        ];
    }

    private async Task<double> ReadPeakMiBAsync(string process) =>
        IngressLab.Number(await File.ReadAllTextAsync($"{process}/status", lab.Cancellation), @"^VmHWM:\s+(\d+)")
        / 1024;

    // Returns MB/s.
    private async Task<double> MoveAsync(int port, string direction, string options)
    {
        var output = await lab.OnAsync(
            IngressLab.Client,
            $"curl -skf --noproxy '*' --http1.1 -o /dev/null {options} -w '%{{size_{direction}}} %{{time_total}}' https://big.shop.internal:{port}/big"
        );
        return output.StartsWith($"{Bytes} ", StringComparison.Ordinal)
            ? Bytes / 1e6 / IngressLab.Number(output, @" ([\d.]+)")
            : throw new InvalidOperationException($"Port {port} moved {output}.");
    }
}
