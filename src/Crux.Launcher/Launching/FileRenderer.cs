using System.Text;
using Crux.Contracts.Instances;

namespace Crux.Launcher.Launching;

/// <summary>Fills in the template of a file. It does no IO.</summary>
/// <param name="addresses">For each service, its addresses separated by commas.</param>
internal sealed class FileRenderer(
    IReadOnlyDictionary<string, string> variables,
    IReadOnlyDictionary<string, string> addresses
)
{
    /// <summary>A longer result is refused.</summary>
    private const int MaxLength = 4 << 20;

    /// <summary>The service whose addresses a part stands for; null for other parts.</summary>
    public static string? ServiceOf(TemplatePart part) =>
        part.Variable.Split('.') is ["each" or "all", var service, ..] ? service : null;

    /// <exception cref="InstanceRefusedException">The result is too long.</exception>
    public string Render(Template? template)
    {
        var text = new StringBuilder();
        foreach (var line in LinesOf(template ?? new()))
        {
            var each = line.Find(part => part.Variable.StartsWith("each.", StringComparison.Ordinal));
            foreach (
                var address in each is null ? [""] : AddressesOf(each).Split(',', StringSplitOptions.RemoveEmptyEntries)
            )
            {
                foreach (var part in line)
                {
                    if (text.Append(Expand(part, address)).Length > MaxLength)
                        throw new InstanceRefusedException(
                            $"A rendered file is larger than {MaxLength >> 20} MiB. Shorten the lines that list addresses."
                        );
                }
                if (each is not null && !line[^1].Literal.EndsWith('\n'))
                    text.Append('\n');
            }
        }
        return text.ToString();
    }

    private static List<List<TemplatePart>> LinesOf(Template template)
    {
        List<List<TemplatePart>> lines =
        [
            [],
        ];
        foreach (var part in template.Parts)
        {
            var pieces = part.Literal.Split('\n');
            foreach (var piece in pieces[..^1])
            {
                lines[^1].Add(new() { Literal = piece + "\n" });
                lines.Add([]);
            }
            lines[^1].Add(part.HasVariable ? part : new() { Literal = pieces[^1] });
        }
        return lines;
    }

    private string AddressesOf(TemplatePart part) => addresses.GetValueOrDefault(ServiceOf(part)!, "");

    private string Expand(TemplatePart part, string address) =>
        !part.HasVariable
            ? part.Literal
            : part.Variable.Split('.') switch
            {
                ["all", _, ..] => AddressesOf(part),
                ["each", _, "host"] => address[..Math.Max(0, address.LastIndexOf(':'))].Trim('[', ']'),
                ["each", _, "port"] => address[(address.LastIndexOf(':') + 1)..],
                ["each", _, ..] => address,
                _ => variables[part.Variable],
            };
}
