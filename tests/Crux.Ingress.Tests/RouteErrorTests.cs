using Crux.Ingress.Operations;

namespace Crux.Ingress.Tests;

public sealed class RouteErrorTests
{
    [Theory]
    [InlineData(0, 1, true)]
    [InlineData(100, 110, true)]
    [InlineData(100, 30, false)]
    public void A_minute_of_mostly_server_errors_is_a_trouble_until_they_end(int good, int bad, bool isTrouble)
    {
        var totals = new Totals();
        var table = new IngressTable
        {
            Routes =
            {
                new TableRoute { Service = "web1", Host = "shop" },
            },
        };
        var now = Instant.Zero;
        for (var second = 0; second < 60; second++)
        {
            now += TimeSpan.FromSeconds(1);
            var route = new RouteReport { Route = "web1 shop", Statuses = { 0, good, 0, 0, bad } };
            totals.Add(new() { Routes = { route } }, table, now);
        }

        Assert.Equal(isTrouble, totals.HasManyErrors("web1 shop", now));
        Assert.False(totals.HasManyErrors("web1 shop", now + TimeSpan.FromMinutes(5)));
    }
}
