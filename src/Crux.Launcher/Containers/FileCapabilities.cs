using System.Buffers.Binary;
using Crux.Contracts.Instances;

namespace Crux.Launcher.Containers;

/// <summary>Decides what the capabilities of an image's files give. Sets are bit masks, as in the kernel. It does no IO.</summary>
/// <remarks>
/// A file gives <c>NET_BIND_SERVICE</c>, and otherwise only what the list names. With <c>SETUID</c> or <c>DAC_OVERRIDE</c>
/// an image could overrule a <c>user</c> line, and the container's root is root in a <c>mount</c>.
/// With <c>like docker</c> these rules don't apply.
/// </remarks>
internal static class FileCapabilities
{
    public const string Attribute = "security.capability";

    private const ulong AlwaysGiven = 1 << 10;
    private const uint Effective = 1,
        SecondRevision = 2 << 24;

    // In the kernel's order.
    private static readonly string[] Names =
    [
        "CHOWN",
        "DAC_OVERRIDE",
        "DAC_READ_SEARCH",
        "FOWNER",
        "FSETID",
        "KILL",
        "SETGID",
        "SETUID",
        "SETPCAP",
        "LINUX_IMMUTABLE",
        "NET_BIND_SERVICE",
        "NET_BROADCAST",
        "NET_ADMIN",
        "NET_RAW",
        "IPC_LOCK",
        "IPC_OWNER",
        "SYS_MODULE",
        "SYS_RAWIO",
        "SYS_CHROOT",
        "SYS_PTRACE",
        "SYS_PACCT",
        "SYS_ADMIN",
        "SYS_BOOT",
        "SYS_NICE",
        "SYS_RESOURCE",
        "SYS_TIME",
        "SYS_TTY_CONFIG",
        "MKNOD",
        "LEASE",
        "AUDIT_WRITE",
        "AUDIT_CONTROL",
        "SETFCAP",
        "MAC_OVERRIDE",
        "MAC_ADMIN",
        "SYSLOG",
        "WAKE_ALARM",
        "BLOCK_SUSPEND",
        "AUDIT_READ",
        "PERFMON",
        "BPF",
        "CHECKPOINT_RESTORE",
    ];

    /// <summary>The attribute to store for the one in a layer, and the capabilities that it names. Null if it is malformed.</summary>
    /// <remarks>
    /// Unless <paramref name="isExact"/>, permitted capabilities become inheritable ones, which the kernel gives only if the process's inheritable set has them too.
    /// So a program also starts if it lacks one; with a permitted one outside the bounding set, exec would fail.
    /// The root uid of the third revision belongs to the machine that built the image, and is dropped.
    /// </remarks>
    public static (byte[] Value, ulong Named)? ToStore(byte[] value, bool isExact = false)
    {
        if (
            value
            is not (
                { Length: 12 }
                and [_, _, _, 1, ..]
                or { Length: 20 }
                and [_, _, _, 2, ..]
                or { Length: 24 }
                and [_, _, _, 3, ..]
            )
        )
            return null;
        var (permitted, inheritable) = (Word(1) | (Word(3) << 32), Word(2) | (Word(4) << 32));
        var given = isExact ? permitted : permitted & AlwaysGiven;
        inheritable |= permitted & ~given;
        ulong[] words = [SecondRevision | (Word(0) & Effective), given, inheritable, given >> 32, inheritable >> 32];
        var stored = new byte[words.Length * sizeof(uint)];
        foreach (var (index, word) in words.Index())
            BinaryPrimitives.WriteUInt32LittleEndian(stored.AsSpan(index * sizeof(uint)), (uint)word);
        return (stored, permitted | inheritable);

        ulong Word(int index) =>
            index * sizeof(uint) < value.Length
                ? BinaryPrimitives.ReadUInt32LittleEndian(value.AsSpan(index * sizeof(uint)))
                : 0;
    }

    /// <summary>Whether a file of the image has something to give. Only then the container runs without <c>no_new_privs</c>.</summary>
    /// <param name="named">All that the image's files name.</param>
    public static bool Apply(ulong named, ContainerSpec? container)
    {
        var listed = Names.Index().Where(it => container?.Capabilities.Contains(it.Item) is true);
        // With a permitted capability outside the bounding set, exec would fail. If no file has anything to give, all are ignored.
        var given = container?.DroppedCapabilities.Contains("NET_BIND_SERVICE") is true ? 0 : AlwaysGiven;
        return container is not { NoFileCapabilities: true }
            && (named & listed.Aggregate(given, (set, it) => set | (1UL << it.Index))) != 0;
    }
}
