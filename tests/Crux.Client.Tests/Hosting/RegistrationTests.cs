using Crux.Protos.Samples;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;

namespace Crux.Client.Tests.Hosting;

public sealed class RegistrationTests
{
    [Fact]
    public async Task One_proto_service_under_two_instance_names_is_refused_at_start()
    {
        var builder = WebApplication.CreateBuilder();
        builder.Services.AddSingleton<Names>().AddSingleton(new ServedBy("galumph2_3"));
        builder.AddCruxService<GalumphService>("galumph2_3", options => (options.Socket, options.Bind) = ("/nowhere/reeve.sock", "127.0.0.1:0"));
        builder.AddCruxService<GalumphService>("galumph2_4");
        await using var app = builder.Build();

        var failure = await Assert.ThrowsAsync<InvalidOperationException>(() => app.StartAsync(TestContext.Current.CancellationToken));

        Assert.Contains("galumph2_3 and galumph2_4 both serve galumph.v2.Galumph", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Two_services_under_one_instance_name_are_one_point()
    {
        await using var node = await LocalNode.StartNewAsync();
        await using var service = await TestService.StartAsync(node.Socket, "galumph2_3", extend: builder => builder.AddCruxService<OwnService>("galumph2_3"));
        var self = service.App.Services.GetRequiredService<CruxSelf>();

        await Eventually.True(() => self.Problem is null, "registered");

        Assert.Single(await node.ListAfterAllBeatsAsync("galumph2"));
        await using var channel = CruxChannel.For("galumph2", options => options.Socket = node.Socket);
        var reply = await new Galumph.GalumphClient(channel).TableAsync(new TableRequest(), cancellationToken: TestContext.Current.CancellationToken);
        Assert.Equal(("galumph2_3", "its own"), (reply.ServedBy, await OwnService.AskAsync(channel)));
    }
}
