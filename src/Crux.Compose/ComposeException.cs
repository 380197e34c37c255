namespace Crux.Compose;

/// <summary>A value or a file can't be used. Whoever catches it records the message, and goes on with the next one.</summary>
internal sealed class ComposeException(Place place, string topic, string message) : Exception(message)
{
    public Place Place => place;

    public string Topic => topic;
}
