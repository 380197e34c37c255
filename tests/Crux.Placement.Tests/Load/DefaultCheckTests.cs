using Crux.Intent.Lists;
using Crux.Placement.Tests.Simulation;

namespace Crux.Placement.Tests.Load;

/// <summary>Requests must not reach a new instance before it listens.</summary>
public sealed class DefaultCheckTests
{
    private const string Route = "route \"shop.example\"";

    [Theory]
    [InlineData("max 5", $"{Route}\nscale by cpu 70%", "Tcp")]
    [InlineData("max 5", $"{Route}\nscale by requests 10", "Tcp")]
    [InlineData("", $"{Route}\nsleep after 10m", "Tcp")]
    [InlineData("max 5", $"{Route}\nscale by cpu 70%\ncheck http \"/up\" on http", "Http")]
    [InlineData("max 5", "scale by cpu 70%", "")]
    [InlineData("", Route, "")]
    public void A_routed_service_that_follows_its_load_gets_a_check(string limits, string lines, string kind)
    {
        var text = $"run web1 {limits} {{\nexec \"/bin/web\"\nport http\ncpu 0.5\n{lines}\n}}";

        var spec = AppliedList.Of(SimulatedFlock.Body(text)).Services[0].SpecFor("id", 0);

        Assert.Equal(kind, $"{spec.Check?.Kind}");
    }
}
