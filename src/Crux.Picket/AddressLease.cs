using Crux.Contracts.Instances;
using Crux.Launcher.Networks;

namespace Crux.Picket;

/// <summary>An address for an instance that is about to start. It stands for the instance until it is disposed.</summary>
/// <param name="spec">With the address, and the places of its names.</param>
internal sealed class AddressLease(InstanceSpec spec, InstanceRange range, Action<AddressLease> release) : IDisposable
{
    public InstanceSpec Spec => spec;

    public InstanceRange Range => range;

    /// <summary>That of the first step of the network that has the instance.</summary>
    public long? Serial { get; set; }

    /// <summary>Set when the routers of this node and of the services that it uses know it.</summary>
    public TaskCompletionSource Routed { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public void Dispose() => release(this);
}
