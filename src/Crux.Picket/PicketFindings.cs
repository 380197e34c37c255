using Crux.Services.Operator;

namespace Crux.Picket;

/// <summary>Turns this node's troubles with instances into findings of <c>crux doctor</c>.</summary>
internal static class PicketFindings
{
    /// <param name="troubles">The last sentence of each text says what to do. Empty texts are left out.</param>
    public static Task<IReadOnlyList<Finding>> Of(IEnumerable<(string Code, string? Text)> troubles) =>
        Task.FromResult<IReadOnlyList<Finding>>(List(troubles));

    /// <inheritdoc cref="Of"/>
    public static List<Finding> List(IEnumerable<(string Code, string? Text)> troubles) =>
        [.. troubles.Where(it => !string.IsNullOrEmpty(it.Text)).Select(it => Split(it.Code, it.Text!))];

    private static Finding Split(string code, string text) =>
        text.LastIndexOf(". ", StringComparison.Ordinal) is > 0 and var end
            ? new(code, true, text[..(end + 1)], text[(end + 2)..])
            : new(code, true, text, "");
}
