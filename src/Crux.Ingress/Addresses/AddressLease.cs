using Crux.Contracts.Instances;
using Crux.Launcher.Protocol;

namespace Crux.Ingress.Addresses;

/// <summary>Has the launcher hold, release, announce and probe one address. One call is open at a time, and none is waited for.</summary>
/// <remarks>Not thread-safe. The calls run on the thread pool, as requests do, so a gateway that can't serve loses its lease.</remarks>
internal sealed class AddressLease(string launcherFolder, string address)
{
    private static readonly TimeSpan RenewalPeriod = TimeSpan.FromMilliseconds(400);

    /// <summary>A launcher that does not answer for so long can't hold the address. Its restart is shorter, and the kernel's lifetime is longer.</summary>
    private static readonly TimeSpan SilenceLimit = TimeSpan.FromMilliseconds(2_500);

    private Task<Answer>? _call;
    private AddressAction _asked;
    private Instant _askAt;
    private Instant? _silentSince;
    private bool _wantsAnnouncement,
        _wantsProbe;

    /// <summary>The launcher's last answer; null until it has given one.</summary>
    public AddressPlace? Place { get; private set; }

    /// <summary>Why this machine can't hold the address; null if it can.</summary>
    public string? Problem { get; private set; }

    /// <summary>Whether the launcher has the address, by its last answer.</summary>
    public bool IsHeld { get; private set; }

    public bool IsCalling => _call is not null;

    /// <summary>Takes the answer to the open call, if it has come. Returns it if that was a probe.</summary>
    public AddressPlace? Collect(Instant now)
    {
        AddressPlace? probed = null;
        if (_call is { IsCompleted: true })
        {
            var (place, refusal) = _call.GetAwaiter().GetResult();
            _call = null;
            Place = place ?? Place;
            probed = _asked == AddressAction.Probe ? place : null;
            if (place is not null || refusal is not null)
            {
                Problem = refusal;
                IsHeld = place is not null && _asked is AddressAction.Hold or AddressAction.Announce;
                _silentSince = null;
            }
        }
        if (now - _silentSince >= SilenceLimit)
            Problem = "Its launcher does not answer. See 'systemctl status fulcrum-launcher' there.";
        return probed;
    }

    /// <summary>Starts the next call, if one is due.</summary>
    /// <param name="role">Null while the node only looks whether it has the address.</param>
    public void Keep(Instant now, AddressRole? role, AddressStep step)
    {
        _wantsAnnouncement = role == AddressRole.Holding && (_wantsAnnouncement || step.Announce);
        _wantsProbe = role == AddressRole.Claiming && (_wantsProbe || step.Probe);
        var action = role switch
        {
            null => AddressAction.Inspect,
            AddressRole.Holding => _wantsAnnouncement ? AddressAction.Announce : AddressAction.Hold,
            _ => _wantsProbe ? AddressAction.Probe : AddressAction.Release,
        };
        var isLeaving = action == AddressAction.Release && _asked is AddressAction.Hold or AddressAction.Announce;
        if (_call is not null || !(now >= _askAt || isLeaving || _wantsAnnouncement || _wantsProbe))
            return;
        _wantsAnnouncement = false;
        _wantsProbe = false;
        _asked = action;
        _askAt = now + RenewalPeriod;
        _silentSince ??= now;
        _call = Task.Run(() => CallAsync(action));
    }

    /// <summary>Releases the address after the open call, which may still add it.</summary>
    public async Task ReleaseAsync()
    {
        await (_call ?? Task.CompletedTask);
        await CallAsync(AddressAction.Release);
    }

    private async Task<Answer> CallAsync(AddressAction action)
    {
        using var limit = new CancellationTokenSource(SilenceLimit);
        try
        {
            var request = new Request
            {
                Address = new() { Address = address, Action = action },
            };
            await using var call = await LauncherCall.OpenAsync(launcherFolder, request, limit.Token);
            return new((await call.ReceiveAsync(limit.Token)).Address, null);
        }
        catch (InstanceRefusedException refusal) when (refusal.InnerException is null)
        {
            return new(null, refusal.Message);
        }
        catch (Exception silence) when (silence is InstanceRefusedException or OperationCanceledException)
        {
            return new(null, null);
        }
    }

    /// <summary>Both are null if the launcher has not answered.</summary>
    private sealed record Answer(AddressPlace? Place, string? Refusal);
}
