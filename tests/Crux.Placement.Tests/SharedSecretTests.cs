using Crux.Documents;
using Crux.Intent.Lists;
using Crux.Node.Security;
using Crux.Placement.Tests.Simulation;
using Crux.Scheduling;
using Google.Protobuf;

namespace Crux.Placement.Tests;

public sealed class SharedSecretTests
{
    private const string List = "run web1 x2 { env PASSWORD = \"${secret.db1/password}\" }";

    private readonly SimulatedFlock _flock = new(2);

    [Fact]
    public void A_reader_is_rolled_out_only_for_its_secret_and_keeps_running_without_permission()
    {
        Store(Body("one", "other1"));
        Assert.Contains("crux secret allow db1 --service web1", Refusal());
        Store(Body("one", "web1"));
        _flock.Apply(List);
        var first = Settle();

        Store(new(Body("one", "web1")) { Values = { ["unread"] = "1" } });
        Assert.Equal(first, Settle());

        Store(Body("two", "web1"));
        var second = Settle();
        Assert.Empty(first.Intersect(second));

        Store(Body("three"));
        _flock.ReplaceProctor();
        Assert.Equal(second, Settle());
    }

    [Fact]
    public void A_permission_that_no_operator_signed_starts_nothing()
    {
        using var stranger = OperatorKey.Create();
        Store(Body("one", "web1"), stranger);
        _flock.Apply(List);
        _flock.Run(60);

        Assert.Empty(_flock.Running("web1"));
    }

    [Fact]
    public void Removing_a_secret_warns_of_its_reader()
    {
        Store(Body("one", "web1"));
        _flock.Apply(List);
        Settle();

        var next = SimulatedFlock.Sign(
            "manifest v1",
            new ManifestBody
            {
                App = "db1",
                Version = 2,
                AllowedServices = { "web1" },
            },
            key: null
        );

        Assert.Contains(
            "crux secret set db1 password",
            Assert.Single(_flock.Check(new StopQuery { Manifest = ByteString.CopyFrom(next) }).Warnings)
        );
    }

    [Fact]
    public void A_secret_is_shared_only_within_a_horde()
    {
        Assert.Equal(new SecretName("shop--db1", "password"), SecretName.Of("db1/password", "shop--web1"));
        Assert.Contains("same horde", ManifestRules.FindProblem(Body("one", "shop--web1")));
    }

    private static ManifestBody Body(string reference, params string[] readers) =>
        new()
        {
            App = "db1",
            Version = 1,
            Secrets = { ["password"] = reference },
            AllowedServices = { readers },
        };

    private void Store(ManifestBody body, OperatorKey? key = null)
    {
        _flock.Write(ManifestKeys.Current + "db1", SimulatedFlock.Sign("manifest v1", body, key));
        _flock.Run(1);
    }

    private string Refusal() =>
        Assert.Throws<RefusalException>(() => _flock.Preview(new() { List = SimulatedFlock.Body(List) })).Message;

    private List<int> Settle()
    {
        _flock.Run(120);
        Assert.Equal(2, _flock.Serving("web1"));
        return _flock.Pids("web1");
    }
}
