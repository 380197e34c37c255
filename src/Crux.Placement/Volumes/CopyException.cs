namespace Crux.Placement.Volumes;

/// <summary>A program of a move has failed. The message is in whole sentences.</summary>
internal sealed class CopyException(string message, bool willRecur) : Exception(message)
{
    public bool WillRecur => willRecur;
}
