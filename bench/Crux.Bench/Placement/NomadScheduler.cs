using Crux.System.Tests.Lab;

namespace Crux.Bench.Placement;

/// <summary>Nomad with its default timeouts and the raw_exec driver. Each node is server and client.</summary>
internal sealed class NomadScheduler(NetLab lab, string program) : IScheduler
{
    /// <summary>The program that CRUX_NOMAD names, or the one on PATH; null if there is none.</summary>
    public static string? Find() =>
        (Environment.GetEnvironmentVariable("PATH") ?? "")
            .Split(':')
            .Select(folder => Path.Combine(folder, "nomad"))
            .Prepend(Environment.GetEnvironmentVariable("CRUX_NOMAD"))
            .FirstOrDefault(File.Exists);

    public string ListCommand => $"NOMAD_ADDR=http://{lab.Hosts[0].Address}:4646 '{program}' job allocs idle";

    public async Task StartAsync(CancellationToken cancellationToken)
    {
        var agents = new List<LabProcess>();
        foreach (var host in lab.Hosts)
        {
            await File.WriteAllTextAsync(lab.Directory.In($"{host.Name}.hcl"), Configuration(host), cancellationToken);
            agents.Add(
                host.Start($"nomad-{host.Name}", program, ["agent", "-config", lab.Directory.In($"{host.Name}.hcl")])
            );
        }
        await Eventually.HoldsAsync(
            PlacementContest.Limit,
            async () =>
            {
                if (agents.Find(agent => agent.HasExited) is { } ended)
                    throw new InvalidOperationException(ended.Story);
                var status = await NomadAsync(["node", "status"], cancellationToken);
                return status.Out.Split("ready").Length > lab.Hosts.Count ? null : status.Story + agents[0].Story;
            },
            cancellationToken
        );
    }

    public async Task ScaleAsync(int count, CancellationToken cancellationToken)
    {
        var job = lab.Directory.In("bench.nomad");
        await File.WriteAllTextAsync(job, Job(count), cancellationToken);
        if (await NomadAsync(["job", "run", "-detach", job], cancellationToken) is { ExitCode: not 0 } failed)
            throw new InvalidOperationException(failed.Story);
    }

    public async Task<LabHost> FindFollowerAsync(CancellationToken cancellationToken)
    {
        var followers = (await NomadAsync(["operator", "raft", "list-peers"], cancellationToken))
            .Out.Split('\n')
            .Where(line => line.Contains("follower", StringComparison.Ordinal))
            .ToList();
        return lab.Hosts.Last(host => followers.Exists(line => line.StartsWith(host.Name, StringComparison.Ordinal)));
    }

    // Its mounts end with the hosts' mount namespaces.
    public Task CleanAsync() => Task.CompletedTask;

    private static string Job(int count) =>
        $$"""
            job "idle" {
              spread {
                attribute = "${node.unique.id}"
              }
              group "idle" {
                count = {{count}}
                task "idle" {
                  driver = "raw_exec"
                  config {
                    command = "/bin/sleep"
                    args = ["86400"]
                  }
                  resources {
                    cpu = 20
                    memory = 16
                  }
                }
              }
            }
            """;

    // Without the first line and the deny list, Nomad calls its maker and the clouds' metadata addresses.
    private string Configuration(LabHost host) =>
        $$"""
            disable_update_check = true
            name = "{{host.Name}}"
            data_dir = "{{lab.Directory.In($"{host.Name}.data")}}"
            bind_addr = "{{host.Address}}"
            advertise {
              http = "{{host.Address}}"
              rpc = "{{host.Address}}"
              serf = "{{host.Address}}"
            }
            server {
              enabled = true
              bootstrap_expect = {{lab.Hosts.Count}}
              server_join {
                retry_join = [{{string.Join(
                ", ",
                lab.Hosts.Where(other => other != host).Select(other => $"\"{other.Address}\"")
            )}}]
                retry_interval = "1s"
              }
            }
            client {
              enabled = true
              network_interface = "eth0"
              cpu_total_compute = 4000
              options = {
                "fingerprint.denylist" = "env_aws,env_gce,env_azure,env_digitalocean,consul,vault"
                "driver.allowlist" = "raw_exec"
              }
            }
            consul {
              auto_advertise = false
              server_auto_join = false
              client_auto_join = false
            }
            plugin "raw_exec" {
              config {
                enabled = true
              }
            }
            """;

    public async Task<LabProcess> NomadAsync(string[] arguments, CancellationToken cancellationToken)
    {
        var nomad = lab.Hosts[0]
            .Start(
                "nomad",
                program,
                arguments,
                new Dictionary<string, string> { ["NOMAD_ADDR"] = $"http://{lab.Hosts[0].Address}:4646" }
            );
        await nomad.WaitForExitAsync(PlacementContest.Limit, cancellationToken);
        return nomad;
    }
}
