namespace Crux.Operations;

/// <summary>For a step that nobody watches.</summary>
public sealed class NoProgress : IProgressDisplay
{
    public bool HasRoomForLines => false;

    public void Show(string text) { }

    public void Show(string verb, long doneBytes, long totalBytes, string suffix = "") { }

    public void ShowLines(IEnumerable<string> lines) { }

    public void Dispose() { }
}
