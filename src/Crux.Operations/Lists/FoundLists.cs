using Crux.Cli.Text;
using Crux.Placement;

namespace Crux.Cli.Placement;

/// <summary>All applied lists, or the one that was named.</summary>
internal sealed record FoundLists(ListsJson Answer, bool IsNamed);
