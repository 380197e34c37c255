namespace Crux.Compose.Reading;

/// <summary>A part of a text that a variable of the shell or of <c>.env</c> has given.</summary>
internal readonly record struct OuterPart(string Variable, int Start, int Length)
{
    public int End => Start + Length;
}
