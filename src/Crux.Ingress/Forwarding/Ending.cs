namespace Crux.Ingress.Forwarding;

/// <summary>How one try of a request on one instance has ended.</summary>
internal enum Ending
{
    /// <summary>The whole answer was passed on.</summary>
    Answered,

    /// <summary>The instance took no connection, so it has not seen the request.</summary>
    Undelivered,

    /// <summary>The service has as many connections on the instance's node as it may.</summary>
    Busy,

    /// <summary>The connection broke before the answer began.</summary>
    Lost,

    /// <summary>The answer was malformed, broke off, or had a gRPC status that means a fault of the server.</summary>
    Failed,

    /// <summary>The instance moved no byte for too long.</summary>
    TimedOut,

    /// <summary>The instance speaks only HTTP/2, and the request is not gRPC.</summary>
    WrongProtocol,

    /// <summary>The client sent a malformed or too large body, or moved no byte for too long.</summary>
    ClientFailed,

    ClientLeft,
}
