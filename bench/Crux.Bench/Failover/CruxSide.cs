using System.Globalization;
using System.Text.RegularExpressions;
using Crux.System.Tests.Guests;

namespace Crux.Bench.Failover;

/// <summary>Measures PostgreSQL on a volume with two copies.</summary>
internal sealed class CruxSide(GuestSite site, FaultLab lab)
{
    private const int Port = 5432,
        RateSeconds = 4;

    /// <summary>Commits a second of one client, here and on DRBD that is set up by hand, in turns.</summary>
    public async Task<(List<double> Crux, List<double> Hand)> MeasureRatesAsync(int runs)
    {
        var primary = lab[Role.Primary];
        await HandDrbd.StartAsync(site, primary, lab[Role.Secondary]);
        var script = Path.Combine(site.Folder, "commit.sql");
        File.WriteAllText(script, "insert into rate values (1);\n");
        foreach (var port in (int[])[Port, HandDrbd.Port])
            await site.SqlAsync(primary, "create table rate (n int)", port);

        (List<double> Crux, List<double> Hand) rates = ([], []);
        lab.History.Pause(true);
        for (var run = 0; run < runs; run++)
        {
            rates.Crux.Add(await RateAsync(Port));
            rates.Hand.Add(await RateAsync(HandDrbd.Port));
        }
        lab.History.Pause(false);
        await HandDrbd.StopAsync(site, primary);
        return rates;

        async Task<double> RateAsync(int port)
        {
            string[] server = ["-h", GuestSite.AddressOf(primary), "-p", $"{port}", "-U", "shop", "postgres"];
            var report = await site.DoAsync([
                "client",
                "pgbench",
                "-n",
                "-T",
                $"{RateSeconds}",
                "-f",
                script,
                .. server,
            ]);
            return double.Parse(Regex.Match(report, @"tps = ([\d.]+)").Groups[1].Value, CultureInfo.InvariantCulture);
        }
    }

    /// <summary>The longest pause of the commits during a command.</summary>
    public async Task<TimeSpan> MeasureAsync(params string[] command)
    {
        var before = (await lab.History.WhenServedAsync(History.Database, History.Now)).End;
        await site.CruxAsync([.. command, "--wait"]);
        await lab.SettleAsync();
        return lab.History.LongestPause(History.Database, before);
    }

    /// <summary>The longest pause of the commits after a power cut.</summary>
    public Task<TimeSpan> CutPowerAsync(Role role) =>
        lab.InjectAsync(new(FaultKind.PowerCut, role) { Duration = TimeSpan.FromSeconds(1) });
}
