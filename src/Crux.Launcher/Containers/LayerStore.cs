using System.Security.Cryptography;
using System.Text;
using Crux.Contracts.Files;
using Crux.Launcher.Launching;
using Crux.Linux;

namespace Crux.Launcher.Containers;

/// <summary>The unpacked layers that images share. Each is named for its content and that of the layers below, and appears complete or not at all.</summary>
/// <remarks>
/// Thread-safe. A layer stays while an unpacked image lists it, so a new launcher needs no record of who uses what.
/// </remarks>
public sealed class LayerStore(string root)
{
    private const string Partial = ".partial";

    private readonly Lock _gate = new();

    // The layers and the temporary folders of the images that are being unpacked. A name is here once for each.
    private readonly List<string> _held = [];
    private volatile bool _works;

    public string Root => root;

    /// <summary>The id of each layer: a checksum of its digest and of the id below it.</summary>
    /// <remarks>Unlike in an OCI chain id the lowest digest is hashed too, so that no digest can pose as the id of a higher layer.</remarks>
    /// <param name="isExact">As in <see cref="LayerStack"/>. Such layers have other files, so they have other ids.</param>
    public static List<string> ChainOf(IReadOnlyList<Checksum> layers, bool isExact)
    {
        var start = isExact ? "exact" : "";
        List<string> chain = [];
        foreach (var layer in layers)
            chain.Add(
                Convert.ToHexStringLower(
                    SHA256.HashData(Encoding.ASCII.GetBytes($"{chain.LastOrDefault(start)} {layer}"))
                )
            );
        return chain;
    }

    public string PathOf(string id) => Path.Join(root, id);

    /// <summary>Whether this kernel and this file system can stack layers. A failure is not remembered: the disk may have been full.</summary>
    public bool Works()
    {
        if (!_works)
            WithScratch([], scratch => _works = LayerBuilder.WorksIn(scratch));
        return _works;
    }

    /// <summary>Unpacks and flushes the layers that are missing.</summary>
    /// <param name="receiveLayer">Writes the next layer, which may be compressed.</param>
    /// <param name="publish">Makes the image appear. Until it returns, <see cref="Collect"/> spares these layers.</param>
    public void Add(
        IReadOnlyList<Checksum> layers,
        bool isExact,
        Action<Stream> receiveLayer,
        Action<LayerTotals> publish
    )
    {
        var chain = ChainOf(layers, isExact);
        WithScratch(chain, scratch =>
        {
            List<string> folders = [];
            LayerTotals totals = default;
            foreach (var (id, expected) in chain.Zip(layers))
            {
                var isKnown = Directory.Exists(PathOf(id));
                var folder = isKnown ? PathOf(id) : Path.Join(scratch, id);
                // A known layer is verified too. Otherwise its digest would be enough to read another horde's files.
                if (isKnown)
                    LayerContent.Receive(scratch, expected, totals, receiveLayer, Stream.Null);
                else
                    Unpack(folder, folders, totals, isExact, scratch, tar =>
                        LayerContent.Receive(scratch, expected, totals, receiveLayer, tar)
                    );
                totals = LayerTotals.Read(folder);
                folders.Add(folder);
            }
            Libc.Flush(scratch, wholeFileSystem: true);
            lock (_gate)
            {
                // Another image may have brought the same layer meanwhile, with the same content.
                foreach (var id in chain.Where(id => !Directory.Exists(PathOf(id))))
                    Directory.Move(Path.Join(scratch, id), PathOf(id));
            }
            Libc.Flush(root);
            publish(totals);
        });
    }

    /// <summary>Removes the layers that no image lists, and what an interrupted launcher left.</summary>
    /// <param name="listed">The layers of all unpacked images. If it throws, nothing is removed.</param>
    public void Collect(Func<IEnumerable<string>> listed)
    {
        if (!Directory.Exists(root))
            return;
        List<string> doomed;
        // Under one lock: an image appears before its layers are released, so they are either held or listed.
        lock (_gate)
        {
            var unused = Directory
                .GetDirectories(root)
                .Select(path => Path.GetFileName(path))
                .Except(_held)
                .Except(listed())
                .ToList();
            doomed = unused.ConvertAll(Retire);
            _held.AddRange(doomed);
        }
        try
        {
            // After a power loss, no layer may have its name and only a part of its files.
            if (doomed.Count > 0)
                Libc.Flush(root);
            doomed.ForEach(name => Trash.Delete(PathOf(name)));
        }
        finally
        {
            Release(doomed);
        }
    }

    private static string NewPartialName() => Path.GetRandomFileName() + Partial;

    private static void Unpack(
        string folder,
        List<string> below,
        LayerTotals totals,
        bool isExact,
        string scratch,
        Action<Stream> receiveTar
    )
    {
        using var tar = new LayerFile(scratch);
        receiveTar(tar);
        tar.DemandRoom(tar.Length);
        LayerBuilder
            .Build(folder, below, tree =>
            {
                var stack = new LayerStack(tree, totals, isExact);
                stack.Apply(tar);
                return stack.Totals;
            })
            .Write(folder);
    }

    private string Retire(string name)
    {
        if (name.EndsWith(Partial, StringComparison.Ordinal))
            return name;
        var retired = NewPartialName();
        Directory.Move(PathOf(name), PathOf(retired));
        return retired;
    }

    private void WithScratch(List<string> layers, Action<string> work)
    {
        var name = NewPartialName();
        lock (_gate)
            _held.AddRange([name, .. layers]);
        try
        {
            // Only root may reach the files, which have the image's own uids, setuid bits and capabilities.
            Directory.CreateDirectory(root, Modes.Private);
            work(Directory.CreateDirectory(PathOf(name)).FullName);
        }
        finally
        {
            try
            {
                Trash.Delete(PathOf(name));
            }
            finally
            {
                Release([name, .. layers]);
            }
        }
    }

    private void Release(List<string> names)
    {
        lock (_gate)
            names.ForEach(name => _held.Remove(name));
    }
}
