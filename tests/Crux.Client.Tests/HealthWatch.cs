using Grpc.Core;
using Grpc.Health.V1;

namespace Crux.Client.Tests;

/// <summary>The watch of a service's health, which tests take for any long stream.</summary>
internal static class HealthWatch
{
    /// <summary>Ends as the stream does. It may tell of the service's health meanwhile: that it tells something is no end.</summary>
    public static async Task EndAsync(this AsyncServerStreamingCall<HealthCheckResponse> call) =>
        await call.ResponseStream.ReadAllAsync(TestContext.Current.CancellationToken).CountAsync(TestContext.Current.CancellationToken);
}
