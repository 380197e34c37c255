using Crux.Bench.Etcd.Wire;
using Crux.System.Tests.Lab;
using Google.Protobuf;
using Grpc.Core;

namespace Crux.Bench.Stores;

/// <summary>etcd with its default timing, and TLS between its members.</summary>
internal sealed class EtcdCluster(NetLab lab) : StoreCluster(lab.Hosts.Select(host => lab.Directory.In(SocketOf(host))))
{
    public override Task PutAsync(int member, string key, CallOptions call) =>
        new KV.KVClient(Channels[member])
            .PutAsync(new() { Key = ByteString.CopyFromUtf8(key), Value = Value }, call)
            .ResponseAsync;

    protected override LabProcess Launch(int member)
    {
        var host = lab.Hosts[member];
        // etcd does not remove the socket of a killed process.
        File.Delete(lab.Directory.In(SocketOf(host)));
        string[] arguments =
        [
            "-C",
            lab.Directory.FullName,
            "etcd",
            "--name",
            host.Name,
            "--listen-client-urls",
            $"unix://{SocketOf(host)}",
            "--advertise-client-urls",
            $"unix://{SocketOf(host)}",
            "--peer-auto-tls",
            "--listen-peer-urls",
            PeerUrlOf(host),
            "--initial-advertise-peer-urls",
            PeerUrlOf(host),
            "--initial-cluster",
            string.Join(',', lab.Hosts.Select(it => $"{it.Name}={PeerUrlOf(it)}")),
        ];
        return host.Start($"etcd-{host.Name}", "env", arguments);
    }

    protected override async Task<int?> FindLeaderAsync(CallOptions call)
    {
        var all = await Task.WhenAll(
            Channels.Select(channel =>
                new Maintenance.MaintenanceClient(channel).StatusAsync(new(), call).ResponseAsync
            )
        );
        return all.All(it => it.Leader != 0 && it.Leader == all[0].Leader)
            ? Array.FindIndex(all, it => it.Header.MemberId == it.Leader)
            : null;
    }

    // etcd wants the form HOST:PORT, and makes a socket of that name in its working directory.
    private static string SocketOf(LabHost host) => $"{host.Name}:0";

    private static string PeerUrlOf(LabHost host) => $"https://{host.Address}:2380";
}
