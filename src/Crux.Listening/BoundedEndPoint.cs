using System.Net;

namespace Crux.Listening;

/// <summary>An address for Kestrel to listen at, where each connection takes one of <paramref name="places"/>. Its server needs <see cref="BoundedTransport"/>.</summary>
public sealed class BoundedEndPoint(IPEndPoint at, ConnectionPlaces places) : IPEndPoint(at.Address, at.Port)
{
    internal ConnectionPlaces Places => places;
}
