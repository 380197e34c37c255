using System.Text;
using Crux.Cli.Json;
using Crux.Cli.Running;
using Crux.Operations.Services;

namespace Crux.Cli.Placement;

/// <summary>Writes one <see cref="PsJson"/> while its instances arrive.</summary>
internal sealed class PsJsonStream(TextWriter output)
{
    private const string Opening = """{"instances":[""";

    private bool _hasBegun;

    /// <summary>If the parts end with an error, the object stays open, so that no parser takes it for the whole answer.</summary>
    public static async Task WriteAsync(TextWriter output, Func<Action<IEnumerable<InstanceJson>>, Task<PsJson>> read)
    {
        var stream = new PsJsonStream(output);
        try
        {
            var ps = await read(stream.Write);
            var answer = new JsonAnswer();
            answer.Set(ps);
            answer.Warnings.AddRange(ps.Warnings);
            var rest = answer.ToText()!;
            output.WriteLine(stream._hasBegun ? rest[Opening.Length..] : rest);
        }
        catch (Exception problem) when (stream._hasBegun && problem is not IOException)
        {
            // The error gets a line of its own.
            output.WriteLine();
            throw;
        }
    }

    private void Write(IEnumerable<InstanceJson> instances)
    {
        // The console flushes each write.
        var text = new StringBuilder();
        foreach (var instance in instances)
        {
            text.Append(_hasBegun ? "," : Opening).Append(CruxJson.Text(instance));
            _hasBegun = true;
        }
        output.Write(text);
    }
}
