using System.Net;
using System.Security.Cryptography;
using Crux.Hollow.Site;
using Crux.Node;
using Crux.Plumbing;

namespace Crux.Hollow;

/// <summary>The identities of a site's hollow nodes.</summary>
internal sealed class SiteKeys
{
    private readonly string[][] _lines;

    public SiteKeys(SiteFiles files)
    {
        _lines = [.. File.ReadLines(files.Keys).Select(line => line.Split(' '))];
        Layout = new SiteLayout(_lines.Length);
        Members = [.. Layout.All.Select(MemberOf)];
    }

    public SiteLayout Layout { get; }

    /// <summary>By number, each in its first incarnation.</summary>
    public Member[] Members { get; }

    public static void Write(SiteFiles files, int nodes)
    {
        var keys = new SortedDictionary<NodeId, string>();
        while (keys.Count < nodes)
        {
            using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
            keys[NodeId.FromPublicKey(key.ExportSubjectPublicKeyInfo())] = Convert.ToBase64String(
                key.ExportPkcs8PrivateKey()
            );
        }
        File.WriteAllLines(files.Keys, keys.Select(it => $"{it.Key} {it.Value}"));
    }

    public static NodeId ParseId(string text) =>
        NodeId.TryParse(text, out var id) ? id : throw new FormatException($"'{text}' is no id.");

    public static NetAddress ParseAddress(string text) => NetAddress.From(IPEndPoint.Parse(text));

    public ECDsa KeyOf(int node)
    {
        var key = ECDsa.Create();
        key.ImportPkcs8PrivateKey(Convert.FromBase64String(_lines[node][1]), out _);
        return key;
    }

    private Member MemberOf(int node) =>
        new()
        {
            Id = ParseId(_lines[node][0]),
            Name = SiteLayout.NameOf(node),
            Address = NetAddress.From(Layout.AddressOf(node), CruxNodeOptions.DefaultPort),
            Incarnation = 1,
            Rack = Layout.RackNameOf(node),
            Version = RunningBuild.Version,
        };
}
