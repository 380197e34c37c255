using Crux.Intent.Hordes;

namespace Crux.Placement;

/// <summary>A node's copy of the hordes. <c>Crux.Hordes</c> keeps it, and puts it into the node's operator board.</summary>
public interface IHordeRecords
{
    HordeAuthority Current { get; }

    /// <summary>Has the copy follow group info from now on.</summary>
    void Follow();
}
