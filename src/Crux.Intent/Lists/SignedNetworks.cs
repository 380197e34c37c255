using Crux.Khan.Model;

namespace Crux.Intent.Lists;

/// <summary>What a <see cref="NetworksBody"/> says.</summary>
/// <param name="List">The full name of the only list for which it counts.</param>
public sealed record SignedNetworks(string List, ListNetworks Networks);
