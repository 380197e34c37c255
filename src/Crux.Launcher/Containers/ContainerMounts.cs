using Crux.Contracts.Instances;
using Crux.Launcher.Launching;
using Crux.Launcher.Networks;
using Crux.Launcher.Protocol;
using Crux.Linux;

namespace Crux.Launcher.Containers;

/// <summary>Prepares what one run of a container gets from Crux and from its node, apart from what needs consent.</summary>
/// <remarks>Use it inside <see cref="MountView.Enter"/>, on a thread that has entered the container's network.</remarks>
/// <param name="bundle">A private tmpfs, which ends with the run.</param>
/// <param name="network">Null on the machine's.</param>
internal sealed class ContainerMounts(StoredSpec stored, InstanceFolder folder, string bundle, PrivateNetwork? network)
{
    private const nuint ReadOnlyAndInert = 1 | 2 | 4 | 8;

    private readonly InstanceSpec _spec = stored.Start.Spec;
    private readonly ContainerSpec _container = stored.Start.Spec.Container ?? new();

    /// <summary>Returns a <c>/sys</c> that shows the interfaces of the container's network.</summary>
    /// <remarks>The runtime could mount one only for a network that belongs to the container's own user namespace.</remarks>
    public string MountSys()
    {
        var path = Directory.CreateDirectory(Path.Combine(bundle, "sys")).FullName;
        Libc.Demand(Libc.Mount("sysfs", path, "sysfs", ReadOnlyAndInert, ""), "mount /sys");
        return path;
    }

    /// <exception cref="InstanceRefusedException">The node has no init.</exception>
    public List<BindMount> List(VolumeStore volumes, string socketFolder)
    {
        var replaced = _spec.Files.Select(file => file.Path).Concat(_container.Mounts.Select(mount => mount.Target));
        var ofNode = NameMounts().Concat(_container.TimeZones.Select(it => new BindMount(it.Source, it.Target, false)));
        List<BindMount> binds =
        [
            new(folder.Work, ContainerPaths.Work, IsWritable: !_container.ReadOnly),
            new(folder.Files, ContainerPaths.Files, false),
            new(socketFolder, ContainerPaths.Node, false),
            .. ofNode.Where(it => File.Exists(Libc.RealPath(it.Source)) && !replaced.Contains(it.Target)),
            .. FilePlaces.Mounted(_spec).Select(path => new BindMount(folder.Files + path, path, false)),
            .. _spec.AllVolumes.Select(it => new BindMount(
                volumes.PathOf(_spec.IdOf(it)),
                ContainerPaths.Of(it),
                !it.ReadOnly
            )),
        ];
        if (_container.Init)
        {
            var init = ContainerInit.FindProgram() ?? throw new InstanceRefusedException(ContainerInit.Missing);
            binds.Add(new(init, ContainerPaths.Init, false));
        }
        return binds;
    }

    private IEnumerable<BindMount> NameMounts()
    {
        if (!_container.LikeDocker)
        {
            var files = network is null
                ? [(NameFiles.Hosts, NameFiles.Hosts), (NameFiles.Resolver, NameFiles.Resolver)]
                : NameFiles.Of(folder);
            return files.Select(it => new BindMount(it.Item1, it.Item2, false));
        }
        var names = new DockerNameFiles(_spec, network, System.Net.Dns.GetHostName());
        return
        [
            Write(NameFiles.Hosts, names.Hosts(NameFiles.ReadLines(NameFiles.Hosts))),
            Write(NameFiles.Resolver, names.Resolver(NameFiles.ReadLines(NameFiles.Resolver))),
            Write(DockerNameFiles.HostNamePath, [names.HostName]),
        ];
    }

    // The launcher never reads the file again, so the program may do with it what it likes.
    private BindMount Write(string target, IEnumerable<string> lines)
    {
        var path = Path.Combine(bundle, Path.GetFileName(target));
        File.WriteAllLines(path, lines);
        Libc.GiveTo(path, stored.User, stored.User);
        return new(path, target, IsWritable: !_container.ReadOnly);
    }
}
