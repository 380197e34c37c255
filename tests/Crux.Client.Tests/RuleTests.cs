using System.Net;
using Crux.Client.Connect;
using Crux.Client.Hosting;
using Crux.Protos;
using Crux.Protos.Samples;
using Crux.Services.Trust;
using Grpc.AspNetCore.Server.Model;
using Grpc.Core;
using Grpc.Health.V1;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;

namespace Crux.Client.Tests;

public sealed class RuleTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task With_no_rules_everybody_may_call_and_the_node_notes_who_did()
    {
        await using var node = await LocalNode.StartNewAsync();
        await using var service = await TestService.StartAsync(node.Socket, "galumph2_3", options => options.Callers.Add("web"));
        await using var web = Client(node, "web");

        await TableAsync(web);
        await TableAsync(web);

        await Eventually.True(() => node.Calls.Seen.Sum(calls => (long)calls.Count) == 2, "both calls noted");
        var seen = node.Calls.Seen.Single();
        Assert.Equal(("demo/web", "demo/galumph2_3", false, true), (seen.Caller.ToString(), seen.Target.ToString(), seen.Denied, seen.Passed));
        Assert.EndsWith("/Table", seen.Path, StringComparison.Ordinal);
        Assert.Equal(["web"], node.Calls.Expected.Single().Value);
    }

    [Fact]
    public async Task A_rule_lets_whom_it_names_call_what_it_names_and_refuses_the_rest()
    {
        await using var node = await LocalNode.StartNewAsync();
        node.Rules.Add("allow web galumph2 Table");
        await using var service = await TestService.StartAsync(node.Socket, "galumph2_3");
        await using var web = Client(node, "web");
        await using var batch = Client(node, "batch");

        Assert.Equal("galumph2_3", (await TableAsync(web)).ServedBy);
        var refused = await Assert.ThrowsAsync<RpcException>(() => TableAsync(batch));
        var other = await Assert.ThrowsAsync<RpcException>(async () => await new Galumph.GalumphClient(web).RegisterAsync(new GalumphInstance { Name = "x" }, cancellationToken: TestContext.Current.CancellationToken));

        Assert.Equal(StatusCode.PermissionDenied, refused.StatusCode);
        Assert.Contains("'crux trust why demo/batch demo/galumph2_3 ", refused.Status.Detail, StringComparison.Ordinal);
        Assert.Equal(StatusCode.PermissionDenied, other.StatusCode);
        Assert.Equal(StatusCode.OK, (await Check(batch)).Item1);
        await Eventually.True(() => node.Calls.Seen.Count(calls => !calls.Passed) == 2, "both refusals noted");
    }

    [Fact]
    public async Task A_service_that_hears_of_a_new_flocks_nodes_before_its_rules_holds_its_calls()
    {
        Id128 flock = 7;
        await using var node = await LocalNode.StartNewAsync();
        await using var service = await TestService.StartAsync(node.Socket, "galumph2_3");
        await using var web = Client(node, "web");
        await TableAsync(web);
        var process = CruxProcess.Lease(node.Socket, TimeSpan.FromSeconds(1), TimeSpan.Zero);
        await using var lease = new ProcessLease(process);

        process.Nodes.Apply([node.Self.Id], KeyBans.None, isNewReeve: false, flockUuid: flock.ToString());
        var held = TableAsync(web);
        await Assert.ThrowsAsync<TimeoutException>(() => held.WaitAsync(TimeSpan.FromMilliseconds(500), Cancel));

        node.Rules.Board.Show(RulesInForce.None with { FlockUuid = flock });
        Assert.Equal("galumph2_3", (await held).ServedBy);
    }

    [Fact]
    public async Task A_service_whose_node_awaits_a_new_flocks_rules_holds_its_calls_and_judges_them_by_those()
    {
        await using var node = await LocalNode.StartNewAsync();
        await using var service = await TestService.StartAsync(node.Socket, "galumph2_3");
        await using var batch = Client(node, "batch");
        await TableAsync(batch);

        node.Rules.Board.Show(RulesInForce.None with { IsArriving = true });
        // Calls pass until the service has heard of it.
        var start = TimeProvider.System.GetTimestamp();
        var held = TableAsync(batch);
        while (await Record.ExceptionAsync(() => held.WaitAsync(TimeSpan.FromSeconds(2), Cancel)) is not TimeoutException)
        {
            await held;
            Assert.True(TimeProvider.System.GetElapsedTime(start) < Eventually.Patience, "The service holds no call.");
            held = TableAsync(batch);
        }

        node.Rules.Add("allow web galumph2");
        Assert.Equal(StatusCode.PermissionDenied, (await Assert.ThrowsAsync<RpcException>(() => held)).StatusCode);
    }

    [Fact]
    public async Task A_rule_that_is_dropped_ends_the_call_that_runs()
    {
        await using var node = await LocalNode.StartNewAsync();
        node.Rules.Add("allow web galumph2");
        await using var service = await TestService.StartAsync(node.Socket, "galumph2_3");
        await using var web = Client(node, "web");
        await TableAsync(web);
        var (began, release) = (new TaskCompletionSource(), new TaskCompletionSource());
        service.Names.BeforeAnswer = () =>
        {
            began.TrySetResult();
            return release.Task;
        };
        var running = TableAsync(web);
        await began.Task;

        node.Rules.Drop("allow web galumph2");
        node.Rules.SetMode("galumph2", TrustMode.Strict);

        var ended = await Assert.ThrowsAsync<RpcException>(() => running);
        Assert.Equal((StatusCode.PermissionDenied, CruxTrailers.Revoked), (ended.StatusCode, ended.Trailers.GetValue(CruxTrailers.Reason)));
        service.Names.BeforeAnswer = () => Task.CompletedTask;
        release.SetResult();
        Assert.Equal(StatusCode.PermissionDenied, (await Assert.ThrowsAsync<RpcException>(() => TableAsync(web))).StatusCode);
    }

    [Fact]
    public async Task A_rule_that_denies_ends_streams_and_leaves_those_of_others_alone()
    {
        var cancel = TestContext.Current.CancellationToken;
        await using var node = await LocalNode.StartNewAsync();
        await using var service = await TestService.StartAsync(node.Socket, "galumph2_3");
        await using var web = Client(node, "web");
        await using var batch = Client(node, "batch");
        using var one = new Health.HealthClient(web).Watch(new HealthCheckRequest(), cancellationToken: cancel);
        using var other = new Health.HealthClient(batch).Watch(new HealthCheckRequest(), cancellationToken: cancel);
        Assert.True(await one.ResponseStream.MoveNext(cancel));
        Assert.True(await other.ResponseStream.MoveNext(cancel));
        var (next, still) = (one.EndAsync(), other.EndAsync());

        node.Rules.Add("deny web galumph2");

        var ended = await Assert.ThrowsAsync<RpcException>(() => next);
        Assert.Equal((StatusCode.PermissionDenied, CruxTrailers.Revoked), (ended.StatusCode, ended.Trailers.GetValue(CruxTrailers.Reason)));
        Assert.Equal("galumph2_3", (await TableAsync(batch)).ServedBy);
        Assert.False(still.IsCompleted);
    }

    [Fact]
    public async Task Who_may_call_everything_may_not_end_the_service_from_elsewhere_unless_a_rule_says_so()
    {
        await using var elsewhere = await LocalNode.StartNewAsync();
        await using var node = await LocalNode.StartNewAsync();
        elsewhere.View.Add(node.Self);
        node.View.Add(elsewhere.Self);
        elsewhere.Rules.Add("allow deploy galumph2");
        await using var service = await TestService.StartAsync(elsewhere.Socket, "galumph2_3");
        using var entry = await node.RegisterAsync("galumph2_3", service.Address, service.Pin);
        await using var deploy = Client(node, "deploy");
        await TableAsync(deploy);

        var refused = await Assert.ThrowsAsync<RpcException>(async () => await new Lifecycle.LifecycleClient(deploy).QuitAsync(new QuitRequest(), cancellationToken: TestContext.Current.CancellationToken));
        Assert.Equal(StatusCode.PermissionDenied, refused.StatusCode);
        elsewhere.Rules.Add("allow deploy galumph2 crux.v1.Lifecycle/Quit");
        await Eventually.True(
            () =>
            {
                try
                {
                    new Lifecycle.LifecycleClient(deploy).Quit(new QuitRequest(), cancellationToken: TestContext.Current.CancellationToken);
                    return true;
                }
                catch (RpcException)
                {
                    return false;
                }
            },
            "the rule that names it");
    }

    [Fact]
    public async Task A_node_that_lost_its_rules_has_its_services_answer_nobody_until_they_are_back()
    {
        await using var node = await LocalNode.StartNewAsync();
        node.Rules.Lose();
        await using var service = await TestService.StartAsync(node.Socket, "galumph2_3");
        await using var web = Client(node, "web");
        var waiting = TableAsync(web);

        await Eventually.True(() => service.Calls == 1, "the call waits at the gate");
        Assert.False(waiting.IsCompleted);
        node.Rules.Add("allow web galumph2");

        Assert.Equal("galumph2_3", (await waiting).ServedBy);
    }

    [Fact]
    public async Task The_connections_of_a_node_that_is_shut_out_end_at_the_service_too()
    {
        await using var elsewhere = await LocalNode.StartNewAsync();
        await using var node = await LocalNode.StartNewAsync();
        elsewhere.View.Add(node.Self);
        node.View.Add(elsewhere.Self);
        await using var service = await TestService.StartAsync(elsewhere.Socket, "galumph2_3");
        using var entry = await node.RegisterAsync("galumph2_3", service.Address, service.Pin);
        await using var web = Client(node, "web");
        using var call = new Health.HealthClient(web).Watch(new HealthCheckRequest(), cancellationToken: Cancel);
        Assert.True(await call.ResponseStream.MoveNext(Cancel));
        // It may tell of the service's health meanwhile.
        var end = call.ResponseStream.ReadAllAsync(Cancel).CountAsync(Cancel).AsTask();

        elsewhere.View.ShutOut(node.Self);

        await Assert.ThrowsAsync<RpcException>(() => end);
    }

    [Fact]
    public async Task A_node_whose_daemon_is_restarted_has_its_clients_keep_their_calls_and_begin_new_ones()
    {
        await using var elsewhere = await LocalNode.StartNewAsync();
        await using var node = await LocalNode.StartNewAsync();
        elsewhere.View.Add(node.Self);
        node.View.Add(elsewhere.Self);
        await using var service = await TestService.StartAsync(elsewhere.Socket, "galumph2_3");
        var nodes = service.App.Services.GetRequiredService<ProcessLease>().Process.Nodes;
        using var entry = await node.RegisterAsync("galumph2_3", service.Address, service.Pin);
        await using var web = Client(node, "web");
        using var call = new Health.HealthClient(web).Watch(new HealthCheckRequest(), cancellationToken: Cancel);
        Assert.True(await call.ResponseStream.MoveNext(Cancel));
        // It may tell of the service's health meanwhile.
        var end = call.ResponseStream.ReadAllAsync(Cancel).CountAsync(Cancel).AsTask();

        elsewhere.View.Remove(node.Self);
        await Eventually.True(() => nodes.IsGone(node.Self.Id), "the service hears that the node has left");

        await using var late = Client(node, "batch");
        Assert.Equal("galumph2_3", (await TableAsync(late)).ServedBy);
        Assert.False(end.IsCompleted);
    }

    [Fact]
    public async Task What_an_application_maps_itself_is_under_the_rules_of_its_service()
    {
        await using var node = await LocalNode.StartNewAsync();
        node.Rules.Add("allow web galumph2", "allow batch galumph2 galumph.v2.Galumph/Table");
        await using var service = await TestService.StartAsync(node.Socket, "galumph2_3", map: app =>
        {
            app.MapGrpcService<GalumphService>();
            app.MapGrpcService<OwnService>();
        });
        await using var web = Client(node, "web");
        await using var batch = Client(node, "batch");

        Assert.Equal("its own", await OwnService.AskAsync(web));
        Assert.Equal("galumph2_3", (await TableAsync(batch)).ServedBy);
        var own = await Assert.ThrowsAsync<RpcException>(() => OwnService.AskAsync(batch));
        var known = await Assert.ThrowsAsync<RpcException>(async () => await new Galumph.GalumphClient(batch).RegisterAsync(new GalumphInstance { Name = "x" }, cancellationToken: Cancel));

        Assert.Equal((StatusCode.PermissionDenied, StatusCode.PermissionDenied), (own.StatusCode, known.StatusCode));
        Assert.Empty(service.Names.All);
    }

    [Fact]
    public async Task A_page_that_an_application_has_for_the_flock_is_under_the_rules_too()
    {
        await using var node = await LocalNode.StartNewAsync();
        node.Rules.Add("allow web galumph2");
        await using var service = await TestService.StartAsync(node.Socket, "galumph2_3", map: app => app.MapGet("/figures", () => "42"));
        await using var web = await Thief.StealAsync(node, service, "web");
        await using var batch = await Thief.StealAsync(node, service, "batch");

        Assert.Equal((HttpStatusCode.OK, HttpStatusCode.Forbidden), (await web.GetAsync("/figures"), await batch.GetAsync("/figures")));
    }

    /// <summary>They looked like what Crux adds, what everybody may ask, and a method that was allowed.</summary>
    [Theory]
    [InlineData("/crux.v1.x/secrets"), InlineData("/crux.v1.Lifecycle/Quit")]
    [InlineData("/grpc.health.v1.Health/secrets"), InlineData("/grpc.health.v1.Health/Check")]
    [InlineData("/users/delete/Table")]
    public async Task A_page_is_not_had_by_a_path_that_looks_like_a_method(string path)
    {
        await using var node = await LocalNode.StartNewAsync();
        node.Rules.Add("allow web galumph2", "allow batch galumph2 Table daily/Figures");
        await using var service = await TestService.StartAsync(node.Socket, "galumph2_3", map: app => app.MapGet("/{**rest}", () => "42"));
        await using var web = await Thief.StealAsync(node, service, "web");
        await using var batch = await Thief.StealAsync(node, service, "batch");

        Assert.Equal(HttpStatusCode.Forbidden, await batch.GetAsync(path));
        Assert.Equal((HttpStatusCode.OK, HttpStatusCode.OK), (await web.GetAsync("/users/delete/Table"), await batch.GetAsync("/daily/Figures")));
    }

    [Fact]
    public async Task Who_may_call_a_method_that_a_service_does_not_have_yet_hears_that()
    {
        await using var node = await LocalNode.StartNewAsync();
        node.Rules.Add("allow web galumph2 Newer");
        await using var service = await TestService.StartAsync(node.Socket, "galumph2_3");
        await using var web = Client(node, "web");

        var missing = await Assert.ThrowsAsync<RpcException>(() => OwnService.AskAsync(web, "galumph.v2.Galumph", "Newer"));

        Assert.Equal(StatusCode.Unimplemented, missing.StatusCode);
    }

    /// <summary>The node refused the report, with every other call in it.</summary>
    [Fact]
    public async Task A_path_that_can_not_be_shown_is_noted_all_the_same()
    {
        await using var node = await LocalNode.StartNewAsync();
        await using var service = await TestService.StartAsync(node.Socket, "galumph2_3");
        await using var batch = await Thief.StealAsync(node, service, "batch");

        await batch.GetAsync("/caf%C3%A9/" + new string('x', 1_000));

        await Eventually.True(() => node.Calls.Seen.Any(calls => calls.Path is { Length: 256 } path && path.StartsWith("/caf?/x", StringComparison.Ordinal)), "the call noted");
    }

    [Fact]
    public async Task A_further_route_of_a_method_is_under_the_rules_of_that_method()
    {
        await using var node = await LocalNode.StartNewAsync();
        node.Rules.Add("allow web galumph2", "deny web galumph2 Table", "allow batch galumph2 Table");
        await using var service = await TestService.StartAsync(
            node.Socket, "galumph2_3", extend: builder => builder.Services.AddSingleton<IServiceMethodProvider<GalumphService>, JsonRoute>());
        await using var web = await Thief.StealAsync(node, service, "web");
        await using var batch = await Thief.StealAsync(node, service, "batch");

        Assert.Equal((HttpStatusCode.Forbidden, HttpStatusCode.OK), (await web.GetAsync(JsonRoute.Path), await batch.GetAsync(JsonRoute.Path)));
    }

    [Theory]
    [InlineData("galumph.v2.Galumph", "table")]
    [InlineData("GALUMPH.v2.Galumph", "Table")]
    [InlineData("galumph.v2.Galumph", "Table/")]
    public async Task A_rule_that_denies_a_method_denies_it_however_its_path_is_spelt(string service, string method)
    {
        await using var node = await LocalNode.StartNewAsync();
        node.Rules.Add("deny web galumph2 Table");
        await using var its = await TestService.StartAsync(node.Socket, "galumph2_3");
        await using var web = Client(node, "web");

        var refused = await Assert.ThrowsAsync<RpcException>(() => OwnService.AskAsync(web, service, method));

        Assert.Equal(StatusCode.PermissionDenied, refused.StatusCode);
    }

    [Fact]
    public async Task A_service_that_calls_another_is_known_there_as_what_it_serves()
    {
        await using var node = await LocalNode.StartNewAsync();
        await using var service = await TestService.StartAsync(
            node.Socket, "galumph2_3", extend: builder => builder.Services.AddCruxClient<Galumph.GalumphClient>("galumph2", options => options.Socket = node.Socket));

        await service.App.Services.GetRequiredService<Galumph.GalumphClient>().TableAsync(new TableRequest(), cancellationToken: TestContext.Current.CancellationToken);

        await Eventually.True(() => node.Calls.Seen.Any(calls => calls.Caller == new TrustParty("demo", "galumph2_3")), "the call noted under the service's name");
    }

    [Fact]
    public async Task So_it_is_where_it_makes_its_channels_by_hand()
    {
        await using var node = await LocalNode.StartNewAsync();
        await using var service = await TestService.StartAsync(node.Socket, "galumph2_3");
        await using var channel = CruxChannel.For("galumph2", options => options.Socket = node.Socket);

        await TableAsync(channel);

        await Eventually.True(() => node.Calls.Seen.Any(calls => calls.Caller == new TrustParty("demo", "galumph2_3")), "the call noted under the service's name");
    }

    private static CruxChannel Client(LocalNode node, string name) => CruxChannel.For("galumph2", options =>
    {
        options.Socket = node.Socket;
        options.ClientName = name;
    });

    private static async Task<TableReply> TableAsync(CruxChannel channel) =>
        await new Galumph.GalumphClient(channel).TableAsync(new TableRequest(), cancellationToken: TestContext.Current.CancellationToken);

    private static async Task<(StatusCode, HealthCheckResponse)> Check(CruxChannel channel) =>
        (StatusCode.OK, await new Health.HealthClient(channel).CheckAsync(new HealthCheckRequest(), cancellationToken: TestContext.Current.CancellationToken));
}
