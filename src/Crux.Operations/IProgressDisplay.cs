namespace Crux.Operations;

/// <summary>Shows how far one long step is. Each call replaces the last, and disposing erases it.</summary>
public interface IProgressDisplay : IDisposable
{
    /// <summary>Whether <see cref="ShowLines"/> shows anything.</summary>
    bool HasRoomForLines { get; }

    void Show(string text);

    /// <param name="totalBytes">0 if it is unknown.</param>
    void Show(string verb, long doneBytes, long totalBytes, string suffix = "");

    void ShowLines(IEnumerable<string> lines);
}
