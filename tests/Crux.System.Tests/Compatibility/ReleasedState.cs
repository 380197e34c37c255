using System.Text.Json;
using Crux.System.Tests.Lab;
using Crux.System.Tests.Running;

namespace Crux.System.Tests.Compatibility;

/// <summary>What an operator sets up with the last release, and the check that an upgrade has left all of it alone.</summary>
internal sealed class ReleasedState(RunningFlock flock, MixedFlock mixed, TracedPrograms programs)
{
    /// <summary>A command for <c>crux exec</c> that prints a service's secret, and then the file in its volume.</summary>
    public const string PrintSecretAndData = """sh -c 'echo "$PASSWORD" $(cat "$DATA/file")'""";

    /// <summary>What that command prints in <c>vault1</c>.</summary>
    public const string VaultSecretAndData = $"{Secret} {VolumeData}";

    private const string Secret = "old-secret";
    private const string VolumeData = "old-data";
    private const string ObjectData = "old-object";

    private const string Curl =
        "curl -sSf -K s3.curl --aws-sigv4 aws:amz:us-east-1:s3 -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD'";
    private const string Bucket = $"http://{MixedFlock.S3Address}/builds";

    // This list is never applied again: that would end the choices of 'crux update', and try the reverted version again.
    private const string Shop = """
        run done1 x2
        run reverted1
        run canary1 x3 apart node { update canary 1, all }
        """;

    private List<int> _pids = [];
    private List<string> _starts = [];

    public ReleasedProject Project { get; } = new(flock, mixed);

    /// <summary>Holds the job, and an exclusive service for each node, so that each dean needs leases from each proctor.</summary>
    public GrowingList Ledgers { get; } =
        new(
            flock,
            programs,
            "ledgers",
            $$"""
            once migrate1 { exec "{{programs.Job}}" }
            {{string.Join('\n', flock.Nodes.Select(node => ExclusiveOn(node, programs)))}}
            """
        );

    /// <summary>Holds <c>vault1</c>, which has a volume and a secret.</summary>
    public GrowingList Vaults { get; } = new(flock, programs, "vaults", WithVolumeAndSecret("vault1", programs));

    /// <summary>The list of the horde <c>bank</c>. Applying it needs <c>--horde bank</c>.</summary>
    public string BankList(int count) =>
        flock.Write("bank.khan", $"run teller1 x{count} {{ exec \"{programs.Service}\" }}");

    public static string WithVolumeAndSecret(string service, TracedPrograms programs) =>
        $$"""
            run {{service}} {
              exec "{{programs.Service}}"
              volume data
              env DATA = "${volume.data}"
              env PASSWORD = "${secret.password}"
            }
            """;

    public async Task WriteAsync()
    {
        var shell = mixed.Shell(Release.Old);
        await Task.WhenAll(WriteRolloutsAsync(shell), WriteOtherStateAsync(shell), Project.WriteAsync());
        _pids = flock.Pids(TracedPrograms.ServiceCommand);
        _starts = FirstStarts();
        Assert.Single(_starts, "migrate1_0");
        Assert.Single(_starts, "canary1_2");
        Assert.Contains("reverted1_2", _starts);
    }

    /// <summary>Compares the processes with those of the last call, and reads the stored state with the CLI of a release.</summary>
    public async Task AssertIntactAsync(Release release)
    {
        await Task.WhenAll(AssertRecordsAsync(mixed.Shell(release)), Project.AssertIntactAsync(release));
        foreach (var node in flock.Nodes)
            Assert.Equal(ObjectData, await mixed.Shell(Release.Old, node).RunAsync($"{Curl} {Bucket}/object"));

        // This also shows that the job has not run again, and that the reverted version has not come back.
        Assert.Equal(_starts, FirstStarts());
        var pids = flock.Pids(TracedPrograms.ServiceCommand);
        var ended = _pids.Except(pids).ToList();
        Assert.True(
            ended.Count == 0,
            $"These processes have ended: {string.Join(", ", ended)}. 'crux ps' in the output names them."
        );
        _pids = pids;
    }

    public void AssertNotStartedAgain(string instance) =>
        Assert.Equal(
            _starts.Count(start => start == instance),
            programs.ReadStarts().Count(start => start == instance)
        );

    /// <summary>Waits until <c>crux ps</c> shows exactly the scripts that the kernel lists, all serving.</summary>
    public Task WhenPsShowsAllAsync(OperatorShell shell) =>
        Eventually.HoldsAsync(
            RunningFlock.Limit,
            async () =>
            {
                var answer = await JsonAsync(shell, "crux ps");
                var instances = answer
                    .GetProperty("instances")
                    .Deserialize<List<ShownInstance>>(JsonSerializerOptions.Web)!;
                var serving = instances
                    .Where(instance => instance.State == "serving" && !ReleasedProject.Has(instance.Name))
                    .Select(instance => instance.Pid ?? 0)
                    .Order();
                var running = flock.Pids(TracedPrograms.ServiceCommand);
                return serving.SequenceEqual(running)
                    ? null
                    : $"The pids are {string.Join(", ", running)}, but 'crux ps' shows {answer}";
            },
            TestContext.Current.CancellationToken
        );

    private static string ExclusiveOn(FulcrumHost node, TracedPrograms programs) =>
        $$"""
            run ledger-{{node.Name}} where name == "{{node.Name}}" {
              exec "{{programs.Service}}"
              exclusive
            }
            """;

    // Warnings go to standard error, which the shell would mix into the answer.
    private static async Task<JsonElement> JsonAsync(OperatorShell shell, string command) =>
        JsonElement.Parse(await shell.RunAsync($"{command} --json 2>/dev/null"));

    private async Task WriteRolloutsAsync(OperatorShell shell)
    {
        await shell.RunAsync(
            $"""
            for api in done1 reverted1 canary1; do crux publish {programs.Service} --as "$api"_1; done
            crux apply {flock.Write("shop.khan", Shop)} --wait
            crux publish {programs.Service} --as done1_2
            crux publish {programs.Crash} --as reverted1_2
            crux publish {programs.Service} --as canary1_2
            crux update canary1
            """
        );
        await Task.WhenAll(
            shell.RunAsync("crux update done1 --wait"),
            shell.RunAsync("crux update reverted1 --wait", expected: 1)
        );
        await shell.UntilAsync("crux update status canary1 | grep -q 'update promote'");
    }

    private async Task WriteOtherStateAsync(OperatorShell shell)
    {
        await shell.RunAsync($"echo {Secret} | crux secret set vault1 password");
        await Task.WhenAll(Ledgers.GrowAsync(shell), Vaults.GrowAsync(shell));
        await shell.RunAsync(
            $"""
            crux exec vault1 -- sh -c 'echo {VolumeData} >"$DATA/file"'
            crux horde create bank --nodes all --instances 2
            crux apply {BankList(1)} --horde bank --wait
            """
        );
        var key = await JsonAsync(shell, "crux s3 key new ci");
        flock.Write("s3.curl", $"user = \"{key.GetProperty("accessKey")}:{key.GetProperty("secretKey")}\"\n");
        await shell.RunAsync(
            $"""
            {Curl} -X PUT {Bucket}
            {Curl} -T {flock.Write("object", ObjectData)} {Bucket}/object
            """
        );
    }

    private async Task AssertRecordsAsync(OperatorShell shell)
    {
        await WhenPsShowsAllAsync(shell);

        var updates = (await JsonAsync(shell, "crux update status")).GetProperty("updates").EnumerateArray();
        var rollouts = updates.Select(update => $"{update.GetProperty("to")} {update.GetProperty("state")}").ToList();
        Assert.Contains("done1_2 done", rollouts);
        Assert.Contains("reverted1_2 reverted", rollouts);
        Assert.Contains("canary1_2 rolling", rollouts);

        var job = (await JsonAsync(shell, "crux jobs migrate1")).GetProperty("jobs")[0];
        Assert.Equal(
            "succeeded",
            Assert.Single(job.GetProperty("runs").EnumerateArray()).GetProperty("state").GetString()
        );

        Assert.Contains(VaultSecretAndData, await shell.RunAsync($"crux exec vault1 -- {PrintSecretAndData}"));
    }

    /// <summary>All starts but those of the services that a <see cref="GrowingList"/> adds.</summary>
    private List<string> FirstStarts() =>
        [.. programs.ReadStarts().Where(start => !start.StartsWith(GrowingList.AddedPrefix, StringComparison.Ordinal))];
}
