using Crux.Khan.Model;

namespace Crux.Khan;

/// <summary>Finds the blocks whose <c>volume</c> line names a volume of the list. They would get an empty folder of their own.</summary>
/// <remarks>It is no part of the parser, because nodes must go on reading the lists that are applied.</remarks>
public static class ShadowedVolumes
{
    /// <param name="isMeant">Whether a service has a reason for a volume of its own by that name.</param>
    public static IEnumerable<KhanError> Find(KhanList list, Func<Service, string, bool> isMeant) =>
        from service in list.Services
        from volume in service.Program.Volumes
        where list.Volumes.Any(declared => declared.Name == volume.Name) && !isMeant(service, volume.Name)
        let place = volume.Path.Length > 0 ? $" at {KhanText.Quote(volume.Path)}" : ""
        orderby service.Line
        select new KhanError(
            service.Line,
            service.Column,
            service.Name.Length,
            $"The line 'volume {volume.Name}' gives '{service.Name}' an empty folder of its own, and not the list's volume of that name.",
            $"Rename one of the two, or replace the line by: mount {volume.Name}{place}"
        );
}
