using System.ComponentModel;
using System.Diagnostics;
using System.Text.RegularExpressions;
using Crux.Cli.Files;
using Crux.Picket.Containers;

namespace Crux.Cli.Images;

/// <summary>Reads an image from a registry with skopeo, which knows this user's credentials, mirrors and signature policy.</summary>
/// <param name="arch">Chooses among several architectures; null for this machine's.</param>
internal sealed partial class Skopeo(string reference, string? arch, ProgressLine progress)
{
    public const string Scheme = "docker://";

    private static readonly TimeSpan ProgressPeriod = TimeSpan.FromMilliseconds(200);

    // skopeo refuses a tag beside a digest.
    private readonly string _name = TagBeforeDigest.Replace(reference.Replace(Scheme, "", StringComparison.Ordinal), "");

    [GeneratedRegex(@":[^/:@]+(?=@)")]
    private static partial Regex TagBeforeDigest { get; }

    [GeneratedRegex(@"^(localhost|127(\.\d+){3})(:\d+)?/")]
    private static partial Regex Loopback { get; }

    [GeneratedRegex("msg=\"(.*)\"", RegexOptions.RightToLeft)]
    private static partial Regex Message { get; }

    /// <summary>Fetches no layer.</summary>
    public Task<byte[]> ReadConfigAsync(CancellationToken cancellationToken) => RunAsync(["inspect", "--raw", "--config", .. Tls("--tls-verify"), Scheme + _name], () => 0, cancellationToken);

    /// <summary>Writes <c>manifest.json</c>, and each blob under its digest.</summary>
    public Task CopyAsync(DirectoryInfo folder, CancellationToken cancellationToken) =>
        RunAsync(["copy", "--quiet", "--retry-times=2", .. Tls("--src-tls-verify"), Scheme + _name, $"dir:{folder.FullName}"], () => folder.GetFiles().Sum(file => file.Exists ? file.Length : 0), cancellationToken);

    private static Process Start(string[] arguments)
    {
        try
        {
            return Process.Start(new ProcessStartInfo("skopeo", arguments) { RedirectStandardOutput = true, RedirectStandardError = true })!;
        }
        catch (Win32Exception)
        {
            throw new InvalidDataException("Reading a registry needs skopeo on this machine. Run 'apt-get install skopeo', or use the archive of 'docker save'.");
        }
    }

    // As Docker does, a registry on this machine may speak plain HTTP.
    private string[] Tls(string option) => Loopback.IsMatch(_name) ? [$"{option}=false"] : [];

    private async Task<byte[]> RunAsync(string[] arguments, Func<long> doneBytes, CancellationToken cancellationToken)
    {
        using var process = Start(arch is null ? arguments : [$"--override-arch={(ImageConfig.ArchOf("amd64") == arch ? "amd64" : arch)}", .. arguments]);
        using var output = new MemoryStream();
        try
        {
            var errors = process.StandardError.ReadToEndAsync(cancellationToken);
            var ended = Task.WhenAll(errors, process.StandardOutput.BaseStream.CopyToAsync(output, cancellationToken), process.WaitForExitAsync(cancellationToken));
            while (await Task.WhenAny(ended, Task.Delay(ProgressPeriod, CancellationToken.None)) != ended)
                progress.Show("Pulling", doneBytes(), 0, $" of {_name}");
            await ended;
            var text = (await errors).Trim();
            return process.ExitCode == 0 ? output.ToArray() : throw new InvalidDataException(
                text.Contains("manifest unknown", StringComparison.Ordinal) || text.Contains("name unknown", StringComparison.Ordinal)
                    ? $"The registry has no image with this name and {(_name.Contains('@', StringComparison.Ordinal) ? "digest" : "tag")}."
                    : $"skopeo says: {(Message.Match(text) is { Success: true } match ? match.Groups[1].Value.Replace("\\\"", "'", StringComparison.Ordinal) : text)}");
        }
        finally
        {
            process.Kill();
            await process.WaitForExitAsync(CancellationToken.None);
        }
    }
}
