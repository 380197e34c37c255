namespace Crux.Compose;

/// <summary>A value or a file can't be used. Whoever catches it records the message, and goes on with the next one.</summary>
internal sealed class ComposeException(Place place, string topic, string message) : Exception(message)
{
    public Place Place => place;

    public string Topic => topic;

    /// <summary>Whether it ends the work on the whole project, because going on could cost much time or memory.</summary>
    public bool EndsWork { get; private init; }

    /// <summary>The project is past a limit on its size.</summary>
    public static ComposeException TooLarge(Place place, string message) =>
        new(place, "too large", message) { EndsWork = true };
}
