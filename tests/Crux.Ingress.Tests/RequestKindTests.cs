using Crux.Ingress.Serving;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Crux.Ingress.Tests;

public sealed class RequestKindTests
{
    [Theory]
    [InlineData("GET", false, true)]
    [InlineData("HEAD", false, true)]
    [InlineData("GET", true, false)]
    [InlineData("POST", false, false)]
    [InlineData("PUT", false, false)]
    [InlineData("DELETE", false, false)]
    public void Only_a_read_without_a_body_is_sent_to_a_second_instance(string method, bool hasBody, bool isRepeatable)
    {
        var context = new DefaultHttpContext { Request = { Method = method } };
        context.Features.Set<IHttpRequestBodyDetectionFeature>(new Body(hasBody));

        Assert.Equal(isRepeatable, RequestKinds.IsRepeatable(context.Request));
    }

    [Theory]
    [InlineData("Content-Type", "application/grpc", true, true)]
    [InlineData("Content-Type", "Application/GRPC+proto", true, true)]
    [InlineData("Content-Type", "application/grpc-web", false, false)]
    [InlineData("Upgrade", "websocket", false, true)]
    [InlineData("Accept", "text/event-stream", false, true)]
    [InlineData("Accept", "text/html", false, false)]
    public void A_header_says_whether_a_request_needs_HTTP_2_and_may_be_silent(
        string name,
        string value,
        bool isGrpc,
        bool isStream
    )
    {
        var request = new DefaultHttpContext
        {
            Request =
            {
                Method = "POST",
                Protocol = "HTTP/2",
                Headers = { [name] = value },
            },
        }.Request;

        Assert.Equal((isGrpc, isStream), (RequestKinds.IsGrpc(request), RequestKinds.IsStream(request)));
    }

    [Theory]
    [InlineData("0", false)]
    [InlineData("4", false)]
    [InlineData("5", false)]
    [InlineData("7", false)]
    [InlineData("13", true)]
    [InlineData("14", true)]
    public void Only_a_fault_of_the_server_counts_against_a_new_version(string status, bool counts)
    {
        var response = new DefaultHttpContext { Response = { Headers = { ["grpc-status"] = status } } }.Response;

        Assert.Equal(counts, RequestKinds.HasGrpcFault(response));
    }

    private sealed record Body(bool CanHaveBody) : IHttpRequestBodyDetectionFeature;
}
