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

    /// <summary>skopeo would wait for ever for a registry that accepts a connection and stays silent.</summary>
    private const string InspectLimit = "--command-timeout=60s";

    private static readonly string[] SignsOfOutage =
    [
        "dial tcp",
        "timeout",
        "deadline exceeded",
        "connection reset",
        ": EOF",
        "unexpected HTTP status: 5",
        "status code from registry 5",
        "StatusCode: 5",
    ];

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
        RunAsync(
            [InspectLimit, "inspect", "--raw", "--config", .. Tls("--tls-verify"), Scheme + _name],
            () => 0,
            cancellationToken
        );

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
        // podman and buildah read this variable, and Debian's skopeo does not.
        string[] settings = Environment.GetEnvironmentVariable("CONTAINERS_REGISTRIES_CONF") is { Length: > 0 } path
            ? [$"--registries-conf={path}"]
            : [];
        var running = StartAsync([.. choice, .. settings, .. arguments], cancellationToken);
        while (await Task.WhenAny(running, Task.Delay(ProgressPeriod, CancellationToken.None)) != running)
            progress.Show("Pulling", doneBytes(), 0, $" of {_name}");
        var skopeo = await running;
        return skopeo.ExitCode == 0 ? skopeo.OutputBytes : throw Explain(skopeo.Errors.Trim());
    }

    private Exception Explain(string errors)
    {
        var match = Message.Match(errors);
        var message = match.Success ? match.Groups[1].Value.Replace("\\\"", "'", StringComparison.Ordinal) : errors;
        // The failures of mirrors come first, in brackets. The registry's own decides.
        var own = message.Split("]): ")[^1].Replace(_name, "", StringComparison.Ordinal);
        if (Says("toomanyrequests", "too many requests"))
            return new RegistryUnavailableException(RegistryUnavailableException.RateLimit);
        if (Says("manifest unknown", "name unknown"))
            return new InvalidDataException(
                $"The registry has no image with this name and {(_name.Contains('@', StringComparison.Ordinal) ? "digest" : "tag")}."
            );
        return Says(SignsOfOutage)
            ? new RegistryUnavailableException($"The registry is not available; skopeo says: {message}.")
            : new InvalidDataException($"skopeo says: {message.TrimEnd('.')}.");

        bool Says(params string[] signs) => signs.Any(sign => own.Contains(sign, StringComparison.OrdinalIgnoreCase));
    }
}
