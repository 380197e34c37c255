using Crux.Contracts.Instances;
using Crux.Launcher.Protocol;

namespace Crux.Picket;

/// <summary>An instance as picket sees it at one moment.</summary>
/// <param name="RegistersItself">Whether the program sends its own heartbeats, so that picket must not.</param>
internal sealed record TrackedInstance(InstanceView View, InstanceStatus Status, bool RegistersItself);
