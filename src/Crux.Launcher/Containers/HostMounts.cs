using System.Runtime.InteropServices;
using Crux.Contracts.Instances;
using Crux.Launcher.Launching;
using Crux.Linux;
using Microsoft.Win32.SafeHandles;

namespace Crux.Launcher.Containers;

/// <summary>The files and devices of the node that one run of a container gets.</summary>
/// <remarks>Each is opened once, below the path that the node consents to, and only that descriptor is used from then on.</remarks>
public sealed class HostMounts : IDisposable
{
    /// <summary>A directory of devices with more entries is refused.</summary>
    private const int MaxDeviceEntries = 1_024;

    private const nuint NoSetuidOrPrograms = 2 | 8;

    private readonly List<(MountSpec Spec, SafeFileHandle Tree)> _mounts = [];
    private readonly List<(MountSpec Spec, SafeFileHandle Place)> _devices = [];

    /// <summary>Checks the node's consent, and opens them. Call it outside the instance's view, which hides some directories.</summary>
    /// <exception cref="InstanceRefusedException">The node does not consent, or a path is missing or leads elsewhere.</exception>
    public static HostMounts Open(ContainerSpec container, ConsentFile file)
    {
        var opened = new HostMounts();
        if (!ConsentRules.NeedsOf(container).Any())
            return opened;
        var consent = DemandConsent(container, file);
        try
        {
            foreach (var mount in container.Mounts)
            {
                using var place = OpenSource(mount, isDevice: false, consent.Grants);
                opened._mounts.Add((mount, MountTree.Clone(place, mount.ReadOnly)));
            }
            foreach (var device in container.Devices)
                opened._devices.Add((device, OpenSource(device, isDevice: true, consent.Grants)));
            return opened;
        }
        catch
        {
            opened.Dispose();
            throw;
        }
    }

    /// <summary>Puts them into <paramref name="folder"/>, a private one in the instance's view, and returns what the runtime must bind.</summary>
    /// <param name="users">The container's user namespace.</param>
    /// <param name="owner">The container's root, as the machine counts.</param>
    public List<BindMount> Attach(string folder, SafeFileHandle users, uint owner)
    {
        var binds = new List<BindMount>();
        foreach (var (spec, tree) in _mounts)
        {
            var place = Path.Combine(folder, $"mount{binds.Count}");
            if (Directory.Exists(tree.ProcPath()))
                Directory.CreateDirectory(place);
            else
                File.WriteAllBytes(place, []);
            // Without its owners, the whole machine shows only what every user may read.
            if (spec.Source != ConsentRules.WholeMachine)
                MountTree.TryMapOwners(tree, users);
            MountTree.Attach(tree, place);
            binds.Add(new(place, spec.Target, !spec.ReadOnly));
        }
        if (_devices.Count == 0)
            return binds;
        // The node's own device files belong to users that the container does not have, so it gets copies.
        var devices = Directory.CreateDirectory(Path.Combine(folder, "devices")).FullName;
        Libc.Demand(Libc.Mount("tmpfs", devices, "tmpfs", NoSetuidOrPrograms, "mode=755,size=1m"), $"mount {devices}");
        foreach (var (spec, source) in _devices)
        {
            var (place, entriesLeft) = (Path.Combine(devices, $"{binds.Count}"), MaxDeviceEntries);
            if (CopyDevices(source, place, owner, ref entriesLeft) == 0)
                throw new InstanceRefusedException(
                    $"{spec.Source} is neither a device nor a directory with one. Correct the 'device' line."
                );
            binds.Add(new(place, spec.Target, IsWritable: true, HasDevices: true));
        }
        return binds;
    }

    public void Dispose() => _mounts.Concat(_devices).ToList().ForEach(it => it.Item2.Dispose());

    /// <summary>Opens the source of one mount, as a start would.</summary>
    /// <exception cref="InstanceRefusedException">The node does not consent, or the path is missing or leads elsewhere.</exception>
    public static SafeFileHandle OpenSource(MountSpec mount, ConsentFile file)
    {
        if (!ConsentRules.IsMountable(mount))
            throw new InstanceRefusedException("The path of a mount must be absolute, and may not contain '..'.");
        return OpenSource(mount, isDevice: false, DemandConsent(new() { Mounts = { mount } }, file).Grants);
    }

    private static Consent DemandConsent(ContainerSpec container, ConsentFile file)
    {
        var consent = file.Read();
        return ConsentRules.FindMissing(container, consent.Grants) is { } missing
            ? throw new InstanceRefusedException(
                $"This node does not consent to '{missing}'. Add that line to {file.Location}. {consent.Problem}".TrimEnd()
            )
            : consent;
    }

    private static SafeFileHandle OpenSource(MountSpec mount, bool isDevice, IEnumerable<string> grants)
    {
        var root = ConsentRules.RootOf(mount, isDevice, grants);
        // The links in /dev are the system's. Elsewhere a user or a container may have made one.
        using var granted = MountTree.TryOpen(
            null,
            root,
            isDevice ? MountTree.NoMagicLinks : MountTree.NoLinks,
            out var error
        )
            ?? throw Refusal(
                error,
                $"The consent for {root} leads through a symbolic link. Write the real path there and in the list."
            );
        return root == mount.Source
            ? Libc.Open(granted.ProcPath(), Libc.PathOnly)
            : MountTree.TryOpen(
                granted,
                mount.Source[(root.Length + 1)..],
                MountTree.Beneath | MountTree.NoMagicLinks,
                out error
            )
                ?? throw Refusal(
                    error,
                    $"{mount.Source} has a symbolic link that is absolute or leaves {root}, which is all that this node consents to."
                );

        InstanceRefusedException Refusal(int error, string forLink) =>
            new(
                MountTree.IsAboutLinks(error)
                    ? forLink
                    : $"Can't open {mount.Source} on this node: {Marshal.GetPInvokeErrorMessage(error)}."
            );
    }

    // Follows no link. Returns the number of devices.
    private static int CopyDevices(SafeFileHandle source, string place, uint owner, ref int entriesLeft)
    {
        if (--entriesLeft < 0)
            throw new InstanceRefusedException(
                $"A 'device' line names more than {MaxDeviceEntries} files. Name fewer."
            );
        if (DeviceFile.TryCopy(source, place))
        {
            Libc.GiveTo(place, owner, owner);
            File.SetUnixFileMode(place, Modes.Open & ~(Modes.Runnable & ~Modes.Readable));
            return 1;
        }
        if (!Directory.Exists(source.ProcPath()))
            return 0;
        Directory.CreateDirectory(place);
        var count = 0;
        foreach (var name in Directory.GetFileSystemEntries(source.ProcPath()).Select(entry => Path.GetFileName(entry)))
        {
            using var entry = MountTree.TryOpen(source, name, MountTree.Beneath | MountTree.NoLinks, out _);
            count += entry is null ? 0 : CopyDevices(entry, Path.Combine(place, name), owner, ref entriesLeft);
        }
        return count;
    }
}
