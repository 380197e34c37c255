namespace Crux.Linux;

/// <summary>Is another as soon as a file was written, replaced, or given another owner or mode. The times are the kernel's, and only to be compared.</summary>
public readonly record struct FileVersion(ulong Inode, long Bytes, UInt128 ChangedAt, UInt128 WrittenAt);
