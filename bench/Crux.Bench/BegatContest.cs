using System.Diagnostics;
using System.Text.Json;
using Crux.System.Tests.Lab;
using static System.FormattableString;

namespace Crux.Bench;

/// <summary>Begat, ninja and make build the same project, each into a folder of its own.</summary>
internal sealed class BegatContest(CancellationToken cancellationToken) : IDisposable
{
    private const int Runs = 5;

    private static readonly string[] Begat = [Programs.CruxCli, "begat", "--local", "-j", "2"],
        Ninja = ["ninja", "-j", "2"],
        Make = ["make", "-j", "2"];

    /// <summary>Begat hashes a file that has just been written at every build.</summary>
    private static readonly TimeSpan Rest = TimeSpan.FromSeconds(3);

    private readonly LabDirectory _project = new();

    public static Bench Bench { get; } =
        new(
            "begat",
            "Each rule is written out, and copies or compiles one file; two run at a time. Times with nothing to do are medians of five runs, and make has its built-in rules. "
                + "Each C file has 20 small functions and is compiled with cc -O2, by begat in bubblewrap if that is installed.",
            RunAsync
        );

    public void Dispose() => _project.Dispose();

    private static async Task<IReadOnlyList<Row>> RunAsync(CancellationToken cancellationToken)
    {
        using BegatContest small = new(cancellationToken),
            large = new(cancellationToken),
            compiled = new(cancellationToken);
        small.Write(1_000, "cp IN OUT", index => $"{index}");
        large.Write(10_000, "cp IN OUT", index => $"{index}");
        compiled.Write(200, "cc -O2 -c IN -o OUT", index =>
            "#include <stdio.h>\n#include <stdlib.h>\n"
            + string.Concat(
                Enumerable
                    .Range(1, 20)
                    .Select(n =>
                        $"int f{index}_{n}(int *a, int n) {{ int s = 0; for (int i = 0; i < n; i++) s += a[i] % {n + 1} ? abs(a[i]) : printf(\"%d\", i); return s; }}\n"
                    )
            )
        );
        var begat = await large.TimeIdleAsync([.. Begat, "--no-sandbox"]);
        Row[] idle =
        [
            Ratio("nothing to do, 10,000 rules, against ninja", begat, await large.TimeIdleAsync(Ninja), 2),
            Ratio("the same against make", begat, await large.TimeIdleAsync(Make), 0.5),
            Ratio("the same against 1,000 rules", begat, await small.TimeIdleAsync([.. Begat, "--no-sandbox"]), 12),
        ];
        Array.ForEach(Directory.GetFiles(large._project.In("src")), path =>
            File.SetLastWriteTimeUtc(path, DateTime.UtcNow)
        );
        var rebuilt = JsonElement
            .Parse((await large.TimeAsync([.. Begat, "--json"])).Output)
            .GetProperty("built")
            .GetInt32();
        return
        [
            .. idle,
            new("after touching every input", $"{rebuilt} recipes ran", "0", rebuilt == 0),
            Ratio(
                "a clean build of 200 C files, against ninja",
                (await compiled.TimeAsync(Begat)).Seconds,
                (await compiled.TimeAsync(Ninja)).Seconds,
                1.15
            ),
        ];
    }

    private static Row Ratio(string what, double seconds, double other, double aim) =>
        new(
            what,
            Invariant($"{seconds / other:0.00}x: {seconds:0.000} s against {other:0.000} s"),
            Invariant($"<= {aim}x"),
            seconds / other <= aim
        );

    private void Write(int rules, string command, Func<int, string> source)
    {
        var all = Enumerable.Range(0, rules).ToList();
        Array.ForEach(["src", "make"], folder => Directory.CreateDirectory(_project.In(folder)));
        all.ForEach(index => File.WriteAllText(_project.In($"src/{index}.c"), source(index)));
        File.WriteAllLines(
            _project.In("Begatfile"),
            all.Select(index =>
                $"build \"begat/{index}.o\" from \"src/{index}.c\" {{ run \"{Command("${in}", "${out}")}\" }}"
            )
        );
        File.WriteAllLines(
            _project.In("build.ninja"),
            all.Select(index => $"build ninja/{index}.o: step src/{index}.c")
                .Prepend($"rule step\n  command = {Command("$in", "$out")}")
        );
        File.WriteAllLines(
            _project.In("Makefile"),
            all.Select(index => $"all: make/{index}.o\nmake/{index}.o: src/{index}.c\n\t{Command("$<", "$@")}")
        );

        string Command(string input, string output) =>
            command.Replace("IN", input, StringComparison.Ordinal).Replace("OUT", output, StringComparison.Ordinal);
    }

    private async Task<double> TimeIdleAsync(string[] command)
    {
        await TimeAsync(command);
        await Task.Delay(Rest, cancellationToken);
        var times = new List<double>();
        while (times.Count < Runs)
            times.Add((await TimeAsync(command)).Seconds);
        return times.Order().ElementAt(Runs / 2);
    }

    private async Task<(double Seconds, string Output)> TimeAsync(string[] command)
    {
        var watch = Stopwatch.StartNew();
        using var process = Process.Start(
            new ProcessStartInfo(command[0], command[1..])
            {
                WorkingDirectory = _project.FullName,
                RedirectStandardOutput = true,
            }
        )!;
        var output = await process.StandardOutput.ReadToEndAsync(cancellationToken);
        await process.WaitForExitAsync(cancellationToken);
        return process.ExitCode == 0
            ? (watch.Elapsed.TotalSeconds, output)
            : throw new InvalidOperationException($"{command[0]} exited with {process.ExitCode}.");
    }
}
