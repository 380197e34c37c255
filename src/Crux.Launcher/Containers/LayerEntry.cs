using System.Formats.Tar;

namespace Crux.Launcher.Containers;

/// <summary>One entry of a layer.</summary>
/// <param name="Header">Its type, owner, mode, time and content. Its names are damaged unless they are UTF-8.</param>
/// <param name="Name">Its path, as a <see cref="Linux.RawPath"/>.</param>
/// <param name="LinkName">The same for the target of a link.</param>
internal sealed record LayerEntry(
    TarEntry Header,
    string Name,
    string LinkName,
    List<(string Name, byte[] Value)> Attributes
);
