using System.Globalization;
using System.Text;
using Crux.Begat.Rules;
using Crux.Begat.Storage;
using Crux.Plumbing.Archives;

namespace Crux.Begat;

/// <summary>
/// Runs recipes, one at a time, in a shell on another machine that runs <see cref="Script"/>.
/// A request is a line with a size, and a tar archive. A reply is an exit code and a size in fixed width, and a tar archive. The client brings the script, so the two always agree.
/// </summary>
/// <param name="files">Gives the digests of this machine's tools.</param>
public sealed class RemoteShell(Stream requests, Stream replies, Workspace files, bool mayUseBubblewrap)
{
    /// <summary>For <c>sh -c</c>, in an empty folder.</summary>
    public const string Script = """
        set -e
        while read -r size; do
          head -c "$size" > step.tar
          mkdir step && cd step && tar -xmf ../step.tar || exit
          setsid sh start </dev/null >log 2>&1 &
          code=0; wait $! || code=$?
          kill -9 -$! 2>/dev/null || true
          chmod -R u+rwX .
          sh pack > ../step.tar
          cd ..; rm -rf step
          printf '%03d%020d' "$code" "$(wc -c < step.tar)"; cat step.tar
        done
        """;

    private const int CodeDigits = 3,
        SizeDigits = 20,
        CopyBytes = 64 << 10;

    /// <summary>See <see cref="BuildOptions.RunAsync"/>.</summary>
    public async Task<(int ExitCode, string Output)> RunAsync(
        BuildStep step,
        string folder,
        CancellationToken cancellationToken
    )
    {
        File.WriteAllText(Path.Combine(folder, "recipe"), step.Script);
        File.WriteAllText(Path.Combine(folder, "start"), StartOf(step));
        File.WriteAllText(
            Path.Combine(folder, "pack"),
            $"tail -c {Sandbox.MaxOutputBytes} log > printed; tar -cf - --ignore-failed-read --no-unquote printed {Quote(step.Outputs.Select(name => "work/" + name))} 2>/dev/null"
        );
        await using var archive = File.Create(folder + ".tar", CopyBytes, FileOptions.DeleteOnClose);
        await Digests.OfFolderAsync(folder, archive, cancellationToken);
        archive.Position = 0;
        await requests.WriteAsync(Encoding.ASCII.GetBytes($"{archive.Length}\n"), cancellationToken);
        await archive.CopyToAsync(requests, cancellationToken);
        await requests.FlushAsync(cancellationToken);

        var code = await ReadNumberAsync(CodeDigits, cancellationToken);
        var (size, buffer) = (await ReadNumberAsync(SizeDigits, cancellationToken), new byte[CopyBytes]);
        for (archive.SetLength(0); archive.Position < size; )
        {
            var part = buffer.AsMemory(0, (int)Math.Min(CopyBytes, size - archive.Position));
            await replies.ReadExactlyAsync(part, cancellationToken);
            await archive.WriteAsync(part, cancellationToken);
        }
        archive.Position = 0;
        Workspace.Delete(folder);
        ArtifactArchive.Unpack(archive, folder);
        return ((int)code, File.ReadAllText(Path.Combine(folder, "printed")));
    }

    private static string Quote(params IEnumerable<string> words) =>
        string.Join(' ', words.Select(word => $"'{word.Replace("'", @"'\''", StringComparison.Ordinal)}'"));

    // The result is recorded under the digests of this machine's tools, so the other machine must have the same ones.
    private string StartOf(BuildStep step)
    {
        var setPath = step.Rule.SearchPath is { } path ? $"PATH={Quote(path)}; " : "";
        var tools = step.Rule.Tools.Select(tool =>
            $$"""
                [ "$(sha256sum < "$({{setPath}}command -v {{Quote(tool)}})")" = '{{Digests.HexOf(
                    files.DigestOfFile(Sandbox.FindProgram(tool, step.Rule.SearchPath)!)!
                )}}  -' ] ||
                  { printf '%s\n' {{Quote(
                    $"The node's '{tool}' is missing or differs from yours. Install the same version, or build without --remote."
                )}}; exit 127; }
                """
        );
        var bubblewrap = $"bwrap {Quote(Sandbox.OptionsFor(step, ".."))}";
        return $"""
            {string.Join('\n', tools)}
            home=$PWD/tmp; mkdir tmp; cd work
            {(mayUseBubblewrap ? $"if {bubblewrap} true 2>/dev/null; then home=/tmp; set -- {bubblewrap}; fi" : "")}
            exec "$@" env -i "PATH=$PATH" LANG=C.UTF-8 "HOME=$home" "TMPDIR=$home" {Quote(
                step.Rule.Environment.Select(it => $"{it.Key}={it.Value}")
            )} /bin/sh -e ../recipe {Quote(step.Arguments)}
            """;
    }

    private async Task<long> ReadNumberAsync(int digits, CancellationToken cancellationToken)
    {
        var text = new byte[digits];
        await replies.ReadExactlyAsync(text, cancellationToken);
        return
            long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            && number <= ArchiveLimits.Default.MaxBytes
            ? number
            : throw new InvalidDataException("the node's reply is damaged, or larger than an artifact may be");
    }
}
