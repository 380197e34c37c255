using Crux.Cli.Hordes;
using Crux.Cli.Text;
using Crux.Scheduling;
using Crux.Scheduling.Changes;

namespace Crux.Cli.Placement;

/// <summary>Supposes that the nodes with this value of an attribute are lost.</summary>
internal sealed record LossRequest(string Attribute, string Value);
