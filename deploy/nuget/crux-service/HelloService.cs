using Greeting.V1;
using Grpc.Core;

internal sealed class HelloService : Greetings.GreetingsBase
{
    public override Task<GreetReply> Greet(GreetRequest request, ServerCallContext context) =>
        Task.FromResult(new GreetReply { Text = $"Hello, {request.Name}" });
}
