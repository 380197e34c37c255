using Crux.Contracts.Instances;
using Crux.Placement.Dean;

namespace Crux.Placement.Tests;

public sealed class KeptSecretTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("crux-kept").FullName;
    private readonly Dictionary<string, string> _texts = new() { ["key"] = "plum" };

    private string[] Files => Directory.GetFiles(_folder, "*", SearchOption.AllDirectories);

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void A_node_keeps_the_secrets_of_its_own_instances_only_and_erases_them_when_those_leave()
    {
        var store = new KeptSecretStore(_folder);
        var own = SpecOf("web1.0.1-1", "first");
        store.Retain([own]);
        Assert.Null(store.Write(own, _texts));
        Assert.Null(store.Write(SpecOf("web1.1.1-2", "first"), _texts));
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(Assert.Single(Files)));

        var rebooted = new KeptSecretStore(_folder);
        Assert.Equal(_texts, rebooted.Read(own));
        Assert.Null(rebooted.Read(SpecOf("web1.0.1-3", "first")));
        Assert.Null(rebooted.Read(SpecOf(own.Id, "changed")));

        Assert.Null(rebooted.Retain([]));
        Assert.Empty(Files);
    }

    private static InstanceSpec SpecOf(string id, string reference) =>
        new()
        {
            Id = id,
            Secrets =
            {
                new SecretUse { Name = "key", Reference = reference },
            },
        };
}
