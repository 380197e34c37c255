using Crux.Cli.Json;
using Crux.Machines.Registry;
using Crux.Protos;

namespace Crux.Cli.Commands;

/// <summary>What a node knows of its flock's leader.</summary>
/// <param name="Address">Empty if it is unknown.</param>
internal sealed record FoundLeader(GetStatusReply Status, string Address, bool IsSelf);
