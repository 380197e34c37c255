namespace Crux.Begat.Storage;

/// <summary>What a <see cref="Lookup"/> asks. The numbers are stored.</summary>
internal enum LookupKind : byte
{
    File = 1,
    Glob = 2,
    Tool = 3,
}
