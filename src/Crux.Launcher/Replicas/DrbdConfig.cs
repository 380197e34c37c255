using Crux.Launcher.Networks;
using Crux.Launcher.Protocol;

namespace Crux.Launcher.Replicas;

/// <summary>The texts that tell DRBD about one copy. It does no IO.</summary>
internal static class DrbdConfig
{
    /// <summary>A whole configuration, so the machine's own is neither read nor changed.</summary>
    /// <remarks>
    /// A silent peer is dropped after 2.5 s, which the arbiter's wait for an old primary relies on. A resync takes at most 100 MiB/s,
    /// and falls back to 4 MiB/s while the application uses the disk. The two sections name no host, because a machine's name can change.
    /// </remarks>
    public static string Resource(ReplicaPaths paths, StoredReplica copy, int minor) =>
        $$"""
            global { usage-count no; disable-ip-verification; }
            resource {{paths.Resource}} {
              disk {
                fencing resource-and-stonith; on-io-error detach;
                c-plan-ahead 10; c-fill-target 1M; c-max-rate 100M; c-min-rate 4M; resync-rate 20M;
              }
              net {
                protocol C; ping-int 1; ping-timeout 15; connect-int 2; timeout 9; ko-count 15; max-buffers 8000;
                cram-hmac-alg sha256; shared-secret "{{ReplicaAddress.PairOf(copy.Id, copy.Peer)}}";
              }
              handlers { fence-peer "/bin/sh {{paths.Handler}}"; }
              _this_host {
                device minor {{minor}};
                disk "{{paths.Run}}/{{ReplicaPaths.Names.Data}}";
                flexible-meta-disk "{{paths.Run}}/{{ReplicaPaths.Names.Metadata}}";
                address ipv4 {{Ipv4.Format(ReplicaAddress.Of(copy.Id))}}:{{ReplicaAddress.Port}};
              }
              _remote_host {
                device minor {{minor}};
                disk "{{paths.Run}}/{{ReplicaPaths.Names.Data}}";
                flexible-meta-disk "{{paths.Run}}/{{ReplicaPaths.Names.Metadata}}";
                address ipv4 {{Ipv4.Format(ReplicaAddress.Of(copy.Peer))}}:{{ReplicaAddress.Port}};
              }
            }

            """;

    /// <summary>DRBD calls it once when a primary loses its peer, and before it promotes a copy that is alone.</summary>
    /// <remarks>4 means that the peer is outdated. 1 changes nothing, and is the answer once there is no freeze to end.</remarks>
    public static string FenceHandler(ReplicaPaths paths, int minor) =>
        $"""
            while [ ! -e {paths.Permit} ]; do
                grep -Eq '^ *{minor}: .* ds:[^ ]+ . s' {DrbdStatus.File}
                [ $? != 1 ] || exit 1
                sleep 0.05
            done
            exit 4

            """;
}
