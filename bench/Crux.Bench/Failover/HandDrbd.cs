using Crux.System.Tests.Guests;

namespace Crux.Bench.Failover;

/// <summary>A second PostgreSQL, on DRBD that is set up by hand. It lasts until a guest's next boot.</summary>
internal static class HandDrbd
{
    public const int Port = 5433;

    private const string Folder = "/var/lib/hand";

    public static Task StopAsync(GuestSite site, int primary) =>
        site.RunAsync(primary, $"kill -INT $(head -1 {Folder}/cluster/postmaster.pid)");

    public static async Task StartAsync(GuestSite site, int primary, int secondary)
    {
        var script = FailoverContest.PathOf("drbd.sh");
        await Task.WhenAll(
            site.RunAsync(primary, $"bash {script} {secondary}"),
            site.RunAsync(secondary, $"bash {script} {primary}")
        );
        await site.RunAsync(
            primary,
            $"""
            drbdadm wait-connect hand
            drbdadm new-current-uuid --clear-bitmap hand/0
            drbdadm primary hand
            mkfs.ext4 -q -E lazy_itable_init=0,lazy_journal_init=0,nodiscard /dev/drbd7
            mount --mkdir /dev/drbd7 {Folder}
            chown postgres {Folder}
            setsid -f setpriv --reuid postgres --regid postgres --clear-groups sh -s {Folder} {Port} \
                <{GuestSite.Workload("postgres.sh")} >$SITE/shared/hand.log 2>&1
            until pg_isready -q -h 127.0.0.1 -p {Port}; do sleep 1; done
            drbdadm dstate hand | grep -x UpToDate/UpToDate
            """
        );
    }
}
