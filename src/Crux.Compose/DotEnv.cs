using Crux.Compose.Reading;

namespace Crux.Compose;

/// <summary>Reads a <c>.env</c> file by the rules of Compose.</summary>
public static class DotEnv
{
    /// <summary>The assignments in the file's order, and what is wrong. A variable is one of an earlier line, or else empty.</summary>
    public static (IReadOnlyList<(string Key, string Value, int Line)> Values, IReadOnlyList<Message> Messages) Read(
        string text
    )
    {
        var log = new MessageLog();
        var reader = new EnvReader(text, "", _ => null, log, new Budget()) { IsSettings = true };
        List<(string Key, Node Value)> entries = [];
        log.Run(() => entries = reader.Read());
        return ([.. entries.Select(entry => (entry.Key, entry.Value.Text!, entry.Value.Place.Line))], log.All);
    }
}
