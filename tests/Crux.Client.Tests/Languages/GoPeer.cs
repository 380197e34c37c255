using System.Diagnostics;
using Crux.Client.Tests.Samples;
using Crux.Protos;
using Google.Protobuf;

namespace Crux.Client.Tests.Languages;

/// <summary>The program peer.go, as a process. It is compiled once for all tests.</summary>
internal sealed class GoPeer(Process process) : IDisposable
{
    private static readonly Lazy<Task<string>> Program = new(BuildAsync);

    public static async Task<GoPeer> StartAsync(params string[] arguments) =>
        new(
            Process.Start(
                new ProcessStartInfo(await Program.Value, arguments)
                {
                    RedirectStandardInput = true,
                    RedirectStandardOutput = true,
                    RedirectStandardError = true,
                }
            )!
        );

    /// <summary>Has the node sign the program's key, and returns that key.</summary>
    public async Task<byte[]> EnrollAsync(LocalNode node, EnrollRequest request)
    {
        request.PublicKey = ByteString.FromBase64(await ReadLineAsync());
        var reply = await node.Reeve.EnrollAsync(request, cancellationToken: TestContext.Current.CancellationToken);
        await process.StandardInput.WriteLineAsync(reply.Statement.ToByteString().ToBase64());
        return request.PublicKey.ToByteArray();
    }

    public async Task<string> ReadLineAsync() =>
        await process.StandardOutput.ReadLineAsync().WaitAsync(Eventually.Patience)
        ?? throw new InvalidOperationException($"The Go program ended: {await process.StandardError.ReadToEndAsync()}");

    public void Dispose()
    {
        process.Kill();
        process.Dispose();
    }

    private static async Task<string> BuildAsync()
    {
        var program = Path.Combine(AppContext.BaseDirectory, "go-peer");
        var source = Path.Combine(RunningProgram.Root(), "tests", "Crux.Client.Tests", "Languages", "peer.go");
        var start = new ProcessStartInfo("go", ["build", "-o", program, source])
        {
            RedirectStandardError = true,
            Environment =
            {
                ["GOCACHE"] = Path.Combine(AppContext.BaseDirectory, "go-cache"),
                ["GOPATH"] = Path.Combine(AppContext.BaseDirectory, "go-path"),
            },
        };
        // Go 1.19 fails without a C compiler unless it is told so. It then compiles its network packages anew, which takes 15 s.
        if (!File.Exists("/usr/bin/gcc"))
            start.Environment["CGO_ENABLED"] = "0";
        using var build = Process.Start(start)!;
        var errors = await build.StandardError.ReadToEndAsync();
        await build.WaitForExitAsync();
        Assert.True(build.ExitCode == 0, errors);
        return program;
    }
}
