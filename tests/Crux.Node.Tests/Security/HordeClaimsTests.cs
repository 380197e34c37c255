using Crux.Machines.Flock.Authority;
using Crux.Node.Security;
using Crux.Services.Hordes;

namespace Crux.Node.Tests.Security;

public sealed class HordeClaimsTests : IDisposable
{
    private const uint Stranger = 64_321;

    private readonly TemporaryDirectory _directory = new();

    [Theory]
    [InlineData(null, "shop--web1_1", false)]
    [InlineData("* *", "shop--web1_1", false)]
    [InlineData("* *\n64322 shop--web1", "shop--web1_1", false)]
    [InlineData("64321 shop--web1", "shop--web1_1", true)]
    [InlineData("64321 *", "shop--web1_1", true)]
    [InlineData("* shop--web1", "shop--web1_1", true)]
    [InlineData(null, "web1_1", true)]
    [InlineData(null, "old--name1_1", true)]
    public void A_user_joins_a_horde_only_by_a_line_that_means_it(string? map, string name, bool isAllowed)
    {
        var problem = Open(map, horde => horde == "shop").FindProblem(Stranger, NoCgroup, name);

        Assert.Equal(isAllowed, problem is null);
        Assert.True(isAllowed || problem!.Contains($"add the line '{Stranger} {name}'"));
    }

    [Fact]
    public void While_the_hordes_are_unknown_only_root_gets_such_a_name()
    {
        var claims = Open(map: null, _ => null);

        Assert.Contains("can't read its hordes", claims.FindProblem(Stranger, NoCgroup, "shop--web1_1"));
        Assert.Null(claims.FindProblem(0, NoCgroup, "shop--web1_1"));
    }

    public void Dispose() => _directory.Dispose();

    private static (string? Path, string Problem) NoCgroup() => (null, "none is known here");

    private HordeClaims Open(string? map, Func<string, bool?> exists)
    {
        if (map is not null)
        {
            File.WriteAllText(_directory["map"], map);
            File.SetUnixFileMode(_directory["map"], UnixFileMode.UserRead | UnixFileMode.UserWrite);
        }
        return new(LocalNames.Open(null, _directory["proc"], _directory["map"]), () => new Hordes(exists));
    }

    private sealed class Hordes(Func<string, bool?> exists) : IHordeAccess
    {
        public Task<bool?> ExistsAsync(string horde, CancellationToken cancellationToken) =>
            Task.FromResult(exists(horde));

        public Task LoadAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public bool IsGuest(Id128 key) => false;

        public bool Guards(string path) => false;

        public Func<Id128, OperatorRole> DeployersOf(string horde) => _ => OperatorRole.None;

        public string? NameOf(Id128 key) => null;
    }
}
