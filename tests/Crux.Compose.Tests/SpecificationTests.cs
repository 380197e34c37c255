using System.Text.RegularExpressions;
using static Crux.Compose.Tests.MemoryFiles;

namespace Crux.Compose.Tests;

/// <summary>No key of a service is accepted without being compared with Docker.</summary>
public sealed class SpecificationTests
{
    // All keys of a service in the Compose Specification but 'build', which ends before a container exists.
    private const string Keys = """
        annotations attach blkio_config cap_add cap_drop cgroup cgroup_parent command configs container_name cpu_count
        cpu_percent cpu_period cpu_quota cpu_rt_period cpu_rt_runtime cpu_shares cpus cpuset credential_spec depends_on
        deploy develop device_cgroup_rules devices dns dns_opt dns_search domainname entrypoint env_file environment
        expose extends external_links extra_hosts gpus group_add healthcheck hostname image init ipc isolation
        label_file labels links logging mac_address mem_limit mem_reservation mem_swappiness memswap_limit models
        network_mode networks oom_kill_disable oom_score_adj pid pids_limit platform ports post_start pre_stop
        privileged profiles provider pull_policy pull_refresh_after read_only restart runtime scale secrets
        security_opt shm_size stdin_open stop_grace_period stop_signal storage_opt sysctls tmpfs tty ulimits
        use_api_socket user userns_mode uts volumes volumes_from working_dir
        """;

    [Fact]
    public void Each_key_is_in_the_file_that_runs_under_both_engines_or_is_refused()
    {
        var compared = File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "compared.yaml"));
        var others = Keys.Split(' ', '\n')
            .Where(key => !Regex.IsMatch(compared, $"^    {key}:", RegexOptions.Multiline));

        Assert.All(others, key => TranslateWeb($"{key}: host").Says(MessageKind.Error, $"'{key}' can't be translated"));
    }
}
