using System.Text;
using Crux.Cli.Json;
using Crux.Scheduling;

namespace Crux.Cli.Placement;

/// <summary>Writes one <see cref="PsJson"/> while its instances arrive.</summary>
internal sealed class PsJsonStream(TextWriter output)
{
    private const string Opening = """{"instances":[""";

    private bool _hasBegun;

    /// <summary>If the parts end with an error, the object stays open, so that no parser takes it for the whole answer.</summary>
    public static async Task WriteAsync(TextWriter output, IAsyncEnumerable<PlacementState> parts)
    {
        var stream = new PsJsonStream(output);
        try
        {
            await stream.CopyAsync(parts);
        }
        catch (Exception problem) when (stream._hasBegun && problem is not IOException)
        {
            // The error gets a line of its own.
            output.WriteLine();
            throw;
        }
    }

    private async Task CopyAsync(IAsyncEnumerable<PlacementState> parts)
    {
        var warnings = new PsWarnings();
        PlacementState? head = null;
        // Without proctor a node sends its own instances, in no order.
        List<InstanceState> unordered = [];
        await foreach (var part in parts)
        {
            head ??= part;
            warnings.Add(part);
            if (head.IsOrdered)
                Write(part.Instances);
            else
                unordered.AddRange(part.Instances);
        }
        Write(PlacementText.InOrder(unordered));

        var rest = CruxJson.Text(
            new PsJson(
                [],
                Complete: head is { Unavailable: "", Holding: "", Unplanned: 0 },
                warnings.List(isBounded: false)
            )
        );
        output.WriteLine(_hasBegun ? rest[Opening.Length..] : rest);
    }

    private void Write(IEnumerable<InstanceState> instances)
    {
        // The console flushes each write.
        var text = new StringBuilder();
        foreach (var instance in instances)
        {
            text.Append(_hasBegun ? "," : Opening).Append(CruxJson.Text(InstanceJson.Of(instance)));
            _hasBegun = true;
        }
        output.Write(text);
    }
}
