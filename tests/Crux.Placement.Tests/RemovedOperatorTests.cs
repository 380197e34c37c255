using Crux.Placement.Tests.Alerts;

namespace Crux.Placement.Tests;

public sealed class RemovedOperatorTests
{
    [Fact]
    public void An_alert_and_whatif_say_that_its_services_no_longer_fail_over()
    {
        var site = new AlertedFlock(3, "run web1");
        var node = site.Flock.Where("web1");
        Assert.Empty(site.Flock.Preview(new() { EachNode = true }).Losses);

        site.Flock.RemoveOperator();
        site.Flock.Run(120);

        Assert.Matches(
            "^No present operator has signed what the list 'shop' runs as web1.*--take-over",
            Assert.Single(site.Texts)
        );
        var loss = Assert.Single(site.Flock.Preview(new() { EachNode = true }).Losses);
        Assert.Equal((node, "web1"), (loss.Node, Assert.Single(loss.Down).Name));
        var lost = site.Flock.Preview(new() { LostKey = "name", LostValue = node });
        Assert.Contains("no present operator has signed it", Assert.Single(lost.Down).Reason);
        Assert.Equal("an operator has signed its list again", lost.Services[0].Steps[0].After);
    }
}
