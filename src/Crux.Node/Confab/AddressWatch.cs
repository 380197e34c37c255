using Crux.Linux;

namespace Crux.Node.Confab;

/// <summary>Watches whether the machine still has the address that its node was opened at, and whether that was a stopgap.</summary>
/// <remarks>
/// Sockets stay bound to an address that is gone, and say nothing of it: what they send is refused, as in many a passing trouble, and nothing
/// arrives. Only a new start plans for another address. One that came while the right address was away took what was left: that of a second card, or of IPv6.
/// </remarks>
/// <param name="own">Where the node is.</param>
/// <param name="options">What it was started with.</param>
/// <param name="group">Tells whether it has found a flock there: then it stays for good, whatever address has come since.</param>
/// <param name="network">Tells of the machine's addresses.</param>
/// <param name="clock">The node's.</param>
/// <param name="reporter">Tells people.</param>
internal sealed class AddressWatch(NetAddress own, CruxNodeOptions options, Func<GroupSnapshot> group, INodeNetwork network, MonotonicClock clock, AddressReporter reporter)
{
    private bool IsGiven => options.Address is { Length: > 0 };

    /// <summary>Ends when <paramref name="stopping"/> says so.</summary>
    /// <exception cref="ConfabException">The address is lost or outdone, and people were told.</exception>
    public async Task RunAsync(CancellationToken stopping)
    {
        var (loss, preference) = (new AddressLoss(), new AddressLoss());
        var stays = IsGiven;
        var wasUp = !stays && IsUp(network.ListInterfaces());
        using var timer = new PeriodicTimer(AddressLoss.Period, clock.Time);
        try
        {
            while (await timer.WaitForNextTickAsync(stopping))
            {
                if (loss.IsLost(clock.Now(), network.HasAddress(own)))
                    throw new ConfabException(reporter.Lost(own, IsGiven));
                stays |= group() is { Grade: LeaderGrade.Fenced, Size: > 1 };
                var interfaces = stays ? [] : network.ListInterfaces();
                wasUp |= IsUp(interfaces);
                // A cable that is out for a while is no reason to move. An interface that never had a carrier is.
                var better = wasUp && !IsUp(interfaces) ? null : AddressPlan.FindBetter(own, options.Ranges, options.Contacts, interfaces);
                if (preference.IsLost(clock.Now(), isThere: better is null))
                    throw new ConfabException(reporter.Outdone(own, better!.Value));
            }
        }
        catch (OperationCanceledException)
        {
            // The node stops.
        }
    }

    private bool IsUp(IReadOnlyList<LocalInterface> interfaces) => interfaces.Any(candidate => candidate.Address == own.WithPort(0) && !candidate.IsDown);
}
