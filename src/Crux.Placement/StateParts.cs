using Crux.Scheduling;

namespace Crux.Placement;

/// <summary>Splits a <see cref="PlacementState"/> into messages of bounded size, which merge back into it.</summary>
internal static class StateParts
{
    /// <summary>Services or instances in one message; an instance takes up to 3 KB.</summary>
    private const int MaxPerPart = 250;

    /// <summary>The first part is <paramref name="state"/> itself, emptied of its services, instances and volumes.</summary>
    public static List<PlacementState> Split(PlacementState state)
    {
        List<PlacementState> parts =
        [
            state,
            .. state.Services.Chunk(MaxPerPart).Select(services => new PlacementState { Services = { services } }),
            .. state.Instances.Chunk(MaxPerPart).Select(instances => new PlacementState { Instances = { instances } }),
            .. state.Volumes.Chunk(MaxPerPart).Select(volumes => new PlacementState { Volumes = { volumes } }),
        ];
        state.Services.Clear();
        state.Instances.Clear();
        state.Volumes.Clear();
        return parts;
    }
}
