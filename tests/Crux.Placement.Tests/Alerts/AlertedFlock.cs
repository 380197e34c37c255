using System.Text;
using Crux.Intent;
using Crux.Monitoring.Alerts;
using Crux.Monitoring.Alerts.Rules;
using Crux.Placement.Tests.Simulation;
using Crux.Scheduling.Proctor;

namespace Crux.Placement.Tests.Alerts;

/// <summary>The real proctor with the real decisions about alerts, on virtual time. Its one receiver takes every message.</summary>
internal sealed class AlertedFlock
{
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(1);

    private readonly Dictionary<string, Excuse> _departures = [];
    private AlertMachine _machine = new(new());
    private Instant _lookAt;

    public AlertedFlock(int nodes, string list)
    {
        Flock = new(nodes) { Invariant = Look };
        Flock.Apply(list);
        Flock.RunUntil(() => Flock.State.Services is { Count: > 0 } all && all.All(it => it.Ready == it.Wanted));
        Flock.Run(10);
    }

    public SimulatedFlock Flock { get; }

    public Receiver Receiver { get; } = new() { Name = "phone", Reference = "1" };

    public List<(Instant At, string Text)> Messages { get; } = [];

    public List<string> Texts => Messages.ConvertAll(it => it.Text);

    public void Drain(SimulatedNode node, bool isDrained) =>
        Flock.Write(IntentKeys.Drains + node.Id, isDrained ? Encoding.UTF8.GetBytes(node.Name) : null);

    /// <summary>The instances take a while to stop, and then the daemon says goodbye.</summary>
    public void ShutDown(SimulatedNode node, double stopSeconds = 20)
    {
        node.BeginShutdown();
        Flock.Run(stopSeconds);
        node.PowerOff();
        node.Refusal = "";
        _departures[node.Name] = Excuse.Changing;
    }

    public void CutPower(SimulatedNode node)
    {
        node.PowerOff();
        _departures.Remove(node.Name);
    }

    /// <summary>The new leader has only the ledger.</summary>
    public void ReplaceLeader()
    {
        Flock.ReplaceProctor();
        _machine = new(_machine.Ledger.Clone());
    }

    private void Look()
    {
        var now = Flock.Now;
        if (now < _lookAt)
            return;
        _lookAt = now + Period;
        var unixMs = now.Ticks / TimeSpan.TicksPerMillisecond;
        var state = StateView.Of(Flock.Proctor.Snapshot, Problems.Request);
        _machine.Observe(Problems.Of(new(state) { Departures = _departures }), now, unixMs);
        foreach (var message in _machine.TakeMessages([Receiver], now, unixMs))
        {
            Messages.Add((now, AlertText.BodyOf(message)));
            _machine.Finish(message, Delivery.Done, now, unixMs);
        }
    }
}
