using System.CommandLine;
using System.Globalization;

namespace Crux.Cli.Commands;

/// <summary>The part of datagrams that a simulated network loses.</summary>
internal static class LossOption
{
    public static Option<double?> Create(string description) => new("--loss")
    {
        Description = description,
        HelpName = "P",
        // A comma would be read as one between thousands: 0,3 as 3. The command that replays a run writes 0.00001 as 1E-05.
        CustomParser = result =>
        {
            if (double.TryParse(result.Tokens[0].Value, NumberStyles.AllowDecimalPoint | NumberStyles.AllowExponent, CultureInfo.InvariantCulture, out var given) && given is >= 0 and <= 1)
                return given;
            result.AddError($"--loss is {result.Tokens[0].Value}; it may be 0 to 1: 0.3 is 30 %.");
            return null;
        },
    };
}
