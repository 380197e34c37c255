using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Crux.Simulator.Scenarios;

namespace Crux.Bench.Flock;

/// <summary>
/// What a run was of: the sources that a history hangs on (the flock's machines, the simulator), as they were when this was built, and
/// the scenario with all its numbers. A change elsewhere leaves the runs so far as they are.
/// </summary>
internal static class CodeIdentity
{
    private const int Digits = 16;

    // A new kind of step, or a key that a scenario does not use, must not make it another scenario.
    private static readonly JsonSerializerOptions Form = new() { DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault, Converters = { new JsonStringEnumConverter() } };

    /// <summary>Stands for the sources.</summary>
    public static string OfSources { get; } = HashOf("simulated.txt");

    /// <summary>Stands for those of the sources that judge a history: other ones may find wrong in the same one what these don't.</summary>
    public static string OfCheckers { get; } = HashOf("checkers.txt")[..8];

    /// <summary>Stands for the sources and a scenario.</summary>
    public static string Of(ScenarioFile scenario) =>
        OfSources + "-" + Shorten(SHA256.HashData(JsonSerializer.SerializeToUtf8Bytes(scenario with { About = "" }, Form)))[..8];

    // Folders list their files in an order of their own.
    private static string HashOf(string list) => Shorten(SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\n', SourceHashes(list).Order(StringComparer.Ordinal)))));

    private static string[] SourceHashes(string list)
    {
        using var listed = typeof(CodeIdentity).Assembly.GetManifestResourceStream(list)
            ?? throw new InvalidOperationException("The build left out the hashes of the sources: build bench/Crux.Bench.Flock again.");
        using var reader = new StreamReader(listed);
        return reader.ReadToEnd().Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
    }

    private static string Shorten(byte[] hash) => Convert.ToHexStringLower(hash)[..Digits];
}
