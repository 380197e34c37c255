namespace Crux.System.Tests.Datacenter;

/// <summary>What a site has used since its start, or during a part of the day.</summary>
/// <param name="SentBytes">On the leader's link, with all headers.</param>
/// <param name="MessageBytes">See <see cref="Hollow.Site.Tally.ReceivedBytes"/>.</param>
/// <param name="Plans">How many times proctor has planned a service.</param>
internal sealed record Usage(
    double Seconds,
    double LeaderCpu,
    double StoreCpu,
    double HollowCpu,
    double SentBytes,
    double MessageBytes,
    double Plans
)
{
    public static Usage Of(HollowSite site) =>
        new(
            Environment.TickCount64 / 1e3,
            site.Real.Leader.Process.CpuSeconds,
            site.StoreCpuSeconds,
            site.HollowCpuSeconds,
            Lab.LinkShaping.SentBytes(site.Real.Leader.Host),
            site.Tally.ReceivedBytes,
            site.Files.Plans.Read()?[0] ?? 0
        );

    public Usage Minus(Usage other) =>
        new(
            Seconds - other.Seconds,
            LeaderCpu - other.LeaderCpu,
            StoreCpu - other.StoreCpu,
            HollowCpu - other.HollowCpu,
            SentBytes - other.SentBytes,
            MessageBytes - other.MessageBytes,
            Plans - other.Plans
        );

    public Usage Times(double factor) =>
        new(
            Seconds * factor,
            LeaderCpu * factor,
            StoreCpu * factor,
            HollowCpu * factor,
            SentBytes * factor,
            MessageBytes * factor,
            Plans * factor
        );
}
