using Microsoft.AspNetCore.Connections;

namespace Crux.Listening;

/// <summary>
/// When a connection is really gone. Kestrel waits until the last words of one that it is done with are read, nearly two minutes where they never are, and so long it has its place:
/// a caller whose connections are forgotten sooner exceeds its share, and is not cut when it is shut out. To abort them early would cost a slow caller its last answer.
/// </summary>
public static class SocketClose
{
    /// <summary>Calls <paramref name="forget"/> once the connection has given its place back; at once where it has none. For the layer that has served it, before that returns.</summary>
    public static void Then(ConnectionContext connection, Action forget)
    {
        ArgumentNullException.ThrowIfNull(connection);
        ArgumentNullException.ThrowIfNull(forget);
        if (connection.Features.Get<PlacedConnection>() is { } placed)
            placed.Closed += forget;
        else
            forget();
    }
}
