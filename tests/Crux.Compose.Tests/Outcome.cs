using Crux.Khan;

namespace Crux.Compose.Tests;

/// <summary>Assertions about a translation.</summary>
internal static class Outcome
{
    /// <summary>The lines of a list that khan accepts, without comments.</summary>
    public static List<string> Lines(this Translation translation)
    {
        Assert.DoesNotContain(translation.Messages, message => message.Kind == MessageKind.Error);
        var list = KhanList.Read(translation.Text);
        Assert.Empty(list.Errors);
        return
        [
            .. list
                .Services.OrderBy(service => service.Line)
                .SelectMany(service => service.Lines)
                .Concat(list.Volumes.SelectMany(volume => volume.Lines))
                .Select(line => line.Trim()),
        ];
    }

    /// <summary>Demands lines of the list. Spacing does not count.</summary>
    public static Translation Has(this Translation translation, params string[] lines)
    {
        var found = translation.Lines().ConvertAll(Dense);
        Assert.All(lines, line => Assert.True(found.Contains(Dense(line)), $"No line '{line}' in\n{translation.Text}"));
        return translation;

        static string Dense(string line) => line.Replace(" ", "", StringComparison.Ordinal).TrimEnd('{');
    }

    public static Translation Says(this Translation translation, MessageKind kind, string words)
    {
        Assert.Contains(translation.Messages, message =>
            message.Kind == kind && message.Text.Contains(words, StringComparison.Ordinal)
        );
        return translation;
    }
}
