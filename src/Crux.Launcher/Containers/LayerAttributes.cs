using System.Runtime.InteropServices;
using Crux.Linux;

namespace Crux.Launcher.Containers;

/// <summary>Gives an unpacked file those of its extended attributes that a layer may set.</summary>
internal static class LayerAttributes
{
    // EPERM, E2BIG, EACCES, EINVAL, ERANGE and EOPNOTSUPP: the file system, or this kind of file, can't have the attribute.
    private static readonly int[] Unsupported = [1, 7, 13, 22, 34, 95];

    /// <summary>Call it after the owner is set, because a change of owner removes capabilities. Returns those that the file names.</summary>
    /// <param name="isExact">See <see cref="FileCapabilities.ToStore"/>.</param>
    /// <exception cref="IOException">The disk refuses.</exception>
    public static ulong Set(string path, IEnumerable<(string Name, byte[] Value)> attributes, bool isExact = false)
    {
        var named = 0UL;
        foreach (var (name, value) in attributes)
        {
            if (IsPlain(name))
                TrySet(path, name, value);
            else if (
                name == FileCapabilities.Attribute
                && FileCapabilities.ToStore(value, isExact) is { } kept
                && TrySet(path, name, kept.Value)
            )
                named |= kept.Named;
        }
        return named;
    }

    // Only these: overlayfs obeys trusted.overlay.* and user.overlay.*, and the machine's security modules obey security.*.
    private static bool IsPlain(string name) =>
        name is "system.posix_acl_access" or "system.posix_acl_default"
        || (
            name.StartsWith("user.", StringComparison.Ordinal)
            && !name.StartsWith("user.overlay.", StringComparison.Ordinal)
            && !name.Contains('\0')
        );

    private static bool TrySet(string path, string name, byte[] value)
    {
        if (Libc.SetAttribute(path, name, value, value.Length, 0) == 0)
            return true;
        return Unsupported.Contains(Marshal.GetLastPInvokeError())
            ? false
            : throw new IOException(
                $"Can't set the attribute {name} of {Path.GetFileName(path)}: {Marshal.GetLastPInvokeErrorMessage()}."
            );
    }
}
