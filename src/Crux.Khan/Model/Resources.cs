namespace Crux.Khan.Model;

/// <summary>The limits of instances together, or a quota for that. In a quota, 0 means no limit.</summary>
public readonly record struct Resources(long CpuMillis, long MemoryBytes, long Instances)
{
    /// <summary>These and <paramref name="count"/> more instances, which may be negative.</summary>
    public Resources Plus(ProgramSettings program, long count) =>
        new(
            CpuMillis + (count * program.CpuMillis),
            long.CreateSaturating(MemoryBytes + ((Int128)count * program.MemoryBytes)),
            Instances + count
        );

    /// <summary>How many instances this quota allows beside <paramref name="used"/>.</summary>
    public int RoomFor(ProgramSettings program, Resources used) =>
        Math.Min(
            Room(Instances, used.Instances, 1),
            Math.Min(
                Room(CpuMillis, used.CpuMillis, program.CpuMillis),
                Room(MemoryBytes, used.MemoryBytes, program.MemoryBytes)
            )
        );

    private static int Room(long limit, long used, long each) =>
        limit == 0 || each == 0 ? int.MaxValue : (int)Math.Clamp((limit - used) / each, 0, int.MaxValue);
}
