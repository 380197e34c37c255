using System.ComponentModel;
using System.Text.RegularExpressions;
using Crux.Launcher.Containers;
using Crux.Plumbing;

namespace Crux.Operations.Files;

/// <summary>Reads an image from a registry with skopeo, which knows this user's credentials, mirrors and signature policy.</summary>
/// <param name="arch">Chooses among several architectures; null for this machine's.</param>
internal sealed partial class Skopeo(string reference, string? arch, IProgressDisplay progress)
{
    public const string Scheme = "docker://";

    private static readonly TimeSpan ProgressPeriod = TimeSpan.FromMilliseconds(200);

    // skopeo refuses a tag beside a digest.
    private readonly string _name = TagBeforeDigest.Replace(
        reference.Replace(Scheme, "", StringComparison.Ordinal),
        ""
    );

    [GeneratedRegex(@":[^/:@]+(?=@)")]
    private static partial Regex TagBeforeDigest { get; }

    [GeneratedRegex(@"^(localhost|127(\.\d+){3})(:\d+)?/")]
    private static partial Regex Loopback { get; }

    [GeneratedRegex("msg=\"(.*)\"", RegexOptions.RightToLeft)]
    private static partial Regex Message { get; }

    /// <summary>Fetches no layer.</summary>
    public Task<byte[]> ReadConfigAsync(CancellationToken cancellationToken) =>
        RunAsync(["inspect", "--raw", "--config", .. Tls("--tls-verify"), Scheme + _name], () => 0, cancellationToken);

    /// <summary>Writes <c>manifest.json</c>, and each blob under its digest.</summary>
    public Task CopyAsync(DirectoryInfo folder, CancellationToken cancellationToken) =>
        RunAsync(
            [
                "copy",
                "--quiet",
                "--retry-times=2",
                .. Tls("--src-tls-verify"),
                Scheme + _name,
                $"dir:{folder.FullName}",
            ],
            () => folder.GetFiles().Sum(file => file.Exists ? file.Length : 0),
            cancellationToken
        );

    private static async Task<ChildResult> StartAsync(string[] arguments, CancellationToken cancellationToken)
    {
        try
        {
            return await ChildProcess.RunAsync(new("skopeo", arguments), cancellationToken);
        }
        catch (Win32Exception)
        {
            throw new InvalidDataException(
                "Reading a registry needs skopeo on this machine. Run 'apt-get install skopeo', or use the archive of 'docker save'."
            );
        }
    }

    // As Docker does, a registry on this machine may speak plain HTTP.
    private string[] Tls(string option) => Loopback.IsMatch(_name) ? [$"{option}=false"] : [];

    private async Task<byte[]> RunAsync(string[] arguments, Func<long> doneBytes, CancellationToken cancellationToken)
    {
        string[] choice = arch is null
            ? []
            : [$"--override-arch={(ImageConfig.ArchOf("amd64") == arch ? "amd64" : arch)}"];
        var running = StartAsync([.. choice, .. arguments], cancellationToken);
        while (await Task.WhenAny(running, Task.Delay(ProgressPeriod, CancellationToken.None)) != running)
            progress.Show("Pulling", doneBytes(), 0, $" of {_name}");
        var skopeo = await running;
        return skopeo.ExitCode == 0
            ? skopeo.OutputBytes
            : throw new InvalidDataException(Explain(skopeo.Errors.Trim()));
    }

    private string Explain(string errors)
    {
        if (
            errors.Contains("manifest unknown", StringComparison.Ordinal)
            || errors.Contains("name unknown", StringComparison.Ordinal)
        )
            return $"The registry has no image with this name and {(_name.Contains('@', StringComparison.Ordinal) ? "digest" : "tag")}.";
        var match = Message.Match(errors);
        return $"skopeo says: {(match.Success ? match.Groups[1].Value.Replace("\\\"", "'", StringComparison.Ordinal) : errors)}";
    }
}
