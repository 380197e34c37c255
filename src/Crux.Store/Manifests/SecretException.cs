using Grpc.Core;

namespace Crux.Store.Manifests;

/// <summary>A secret can't be read or stored now. The message says why and what to do.</summary>
public sealed class SecretException(string message)
    : RpcException(new Status(StatusCode.FailedPrecondition, message), message);
