using static Crux.Compose.Tests.MemoryFiles;

namespace Crux.Compose.Tests;

/// <summary>What limits a container is enforced or refused. The expected lines do what Docker did with the same keys.</summary>
public sealed class RestrictionTests
{
    [Theory]
    [InlineData("read_only: true", "read-only")]
    [InlineData("cap_drop: [ALL]", "drop-capabilities all")]
    [InlineData("cap_drop: [all]\ncap_add: [SETUID, CAP_CHOWN]", "drop-capabilities all except CHOWN, SETUID")]
    [InlineData("cap_drop: [CHOWN, kill, NET_RAW]\ncap_add: [CHOWN]", "drop-capabilities KILL, NET_RAW")]
    [InlineData("cap_drop: [ALL]\ncap_add: [NET_RAW]", "drop-capabilities all except NET_RAW")]
    [InlineData(
        "sysctls: ['net.ipv4.ping_group_range=0 2147483647']",
        "sysctl \"net.ipv4.ping_group_range\" = \"0 65535\""
    )]
    [InlineData("healthcheck: {timeout: 5m, start_period: 1h}", "check image timeout 5m start 60m")]
    [InlineData("pids_limit: 100", "processes 100")]
    [InlineData("deploy: {resources: {limits: {pids: 50}}}", "processes 50")]
    [InlineData("cpu_quota: 50000", "cpu 0.5")]
    [InlineData("cpu_quota: 50000\ncpu_period: 25000", "cpu 2")]
    [InlineData("network_mode: host", "seccomp on")]
    [InlineData("tmpfs: /run", "tmpfs \"/run\" noexec")]
    [InlineData("tmpfs: /run:exec,nosuid,mode=700,uid=70,gid=71", "tmpfs \"/run\" mode 0700 owner \"70:71\"")]
    [InlineData("tmpfs: /run:ro", "tmpfs \"/run\" noexec read-only")]
    [InlineData(
        "volumes: [{type: tmpfs, target: /run, read_only: true, tmpfs: {mode: 0750}}]",
        "tmpfs \"/run\" mode 0750 noexec read-only"
    )]
    [InlineData("", "restart never by default")]
    [InlineData("restart: on-failure:3", "restart on-failure attempts 4 in all")]
    [InlineData("restart: on-failure", "restart on-failure")]
    public void A_restriction_becomes_a_line(string keys, string line) => TranslateWeb(keys).Has(line);

    [Theory]
    [InlineData("cap_drop: [NET_RWA]", "no capability 'NET_RWA'")]
    [InlineData("network_mode: none\ncap_add: [NET_ADMIN]", "could connect to other machines")]
    [InlineData("security_opt: ['seccomp:strict.json']", "can't enforce")]
    [InlineData("security_opt: ['apparmor=web-profile']", "can't enforce")]
    [InlineData("security_opt: ['label:type:web_t']", "can't enforce")]
    [InlineData("devices: ['/dev/sda:/dev/sda:r']", "both reading and writing")]
    [InlineData("volumes: ['/dev/sda:/dev/sda:ro']", "both reading and writing")]
    [InlineData("tmpfs: /run:nr_inodes=9", "no option 'nr_inodes=9'")]
    [InlineData("tmpfs: /dev/shm:ro", "only the size")]
    [InlineData("ulimits: {nofiles: 9}", "no limit 'nofiles'")]
    [InlineData("ulimits: {nofile: {soft: 9, hard: 9, max: 9}}", "no key 'ulimits.*.max'")]
    [InlineData("sysctls: {vm.max_map_count: 262144}", "setting of the whole machine")]
    [InlineData("network_mode: host\nsysctls: {net.core.somaxconn: 9}", "network of the container's own")]
    [InlineData("volumes: ['/:/host']", "or add :ro")]
    [InlineData("cpu_quota: 50000\ncpus: 2", "can't go with")]
    [InlineData("pids_limit: few", "a whole number")]
    public void What_can_not_be_enforced_is_refused(string keys, string words) =>
        TranslateWeb(keys).Says(MessageKind.Error, words);

    [Theory]
    [InlineData("", "data:/d:ro", "mount data at \"/d\" read-only from image")]
    [InlineData(
        "driver_opts: {type: none, o: 'bind,ro', device: /srv/d}",
        "data:/d",
        "mount \"/srv/d\" at \"/d\" read-only"
    )]
    [InlineData(
        "driver_opts: {type: tmpfs, device: tmpfs, o: 'size=1m,uid=70'}",
        "data:/d",
        "tmpfs \"/d\" 1MiB owner \"70:0\""
    )]
    public void A_volume_keeps_its_restrictions(string declared, string entry, string line) =>
        WithVolume(declared, entry).Has(line);

    [Theory]
    [InlineData("driver_opts: {type: none, o: 'bind,noexec', device: /srv/d}")]
    [InlineData("driver_opts: {type: none, o: bind, device: /srv/d, size: 1G}")]
    [InlineData("driver: vault, driver_opts: {type: tmpfs}")]
    public void Other_options_of_a_volume_are_refused(string declared) =>
        Assert.True(WithVolume(declared, "data:/d").HasErrors);

    [Theory]
    [InlineData("mode: 0400", " mode 0400")]
    [InlineData("mode: '0440', uid: '5', gid: '71'", " mode 0440 owner \"5:71\"")]
    [InlineData("mode: 256", " mode 0400")]
    [InlineData("mode: 0o640", " mode 0640")]
    [InlineData("uid: '9'", " owner \"9:0\"")]
    public void A_secret_and_a_config_get_their_mode_and_owner(string keys, string words) =>
        WithGrants(keys)
            .Has(
                $"file \"/run/secrets/key\" = \"${{secret.key}}\"{words}",
                $"file \"/site\" = \"${{secret.shipped.site}}\"{words}",
                "file-links off"
            );

    [Theory]
    [InlineData("mode: 600", "octal with a leading zero")]
    [InlineData("mode: u=r", "octal with a leading zero")]
    [InlineData("uid: app", "a number up to 65535")]
    public void A_mode_or_an_owner_that_makes_no_sense_is_refused(string keys, string words) =>
        WithGrants(keys).Says(MessageKind.Error, words);

    [Fact]
    public void A_read_only_container_can_have_secrets_below_a_tmpfs() =>
        Translate(
                "services: {web: {image: a, read_only: true, tmpfs: /run, secrets: [key]}}\nsecrets: {key: {file: key.txt}}",
                ("key.txt", "plum")
            )
            .Has("read-only", "tmpfs \"/run\" noexec", "file-links off");

    [Fact]
    public void A_folder_with_a_password_in_one_file_is_read_only_as_a_whole() =>
        TranslateWeb(
                "volumes: [./etc-app:/etc/app]",
                ("etc-app/db.conf", "password = plum\n"),
                ("etc-app/a.conf", "a"),
                ("etc-app/empty/", "")
            )
            .Has(
                "folder \"/etc/app\"",
                "folder \"/etc/app/empty\"",
                "file \"/etc/app/db.conf\" = \"${secret.db.conf}\""
            );

    [Fact]
    public void Files_stay_links_where_a_signal_announces_their_changes() =>
        Assert.DoesNotContain(
            "file-links off",
            TranslateWeb("volumes: [./a.conf:/etc/a.conf]\nx-crux: on change signal HUP", ("a.conf", "a")).Lines()
        );

    [Fact]
    public void A_folder_with_a_name_that_is_not_UTF8_is_not_shipped() =>
        TranslateWeb("volumes: [./site:/srv:ro]", ("site/caf\uFFFD", "a")).Says(MessageKind.Todo, "not valid UTF-8");

    private static Translation WithVolume(string declared, string entry) =>
        Translate($"services: {{web: {{image: a, volumes: ['{entry}']}}}}\nvolumes: {{data: {{{declared}}}}}");

    private static Translation WithGrants(string keys) =>
        Translate(
            $$"""
            services:
              web:
                image: a
                secrets: [{source: key, {{keys}} }]
                configs: [{source: site, {{keys}} }]
            secrets: {key: {file: key.txt} }
            configs: {site: {file: site.conf} }
            """,
            ("key.txt", "plum"),
            ("site.conf", "plain")
        );
}
