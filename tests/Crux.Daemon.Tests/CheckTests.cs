using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using Crux.Daemon.Check;

namespace Crux.Daemon.Tests;

public sealed class CheckTests : IDisposable
{
    private readonly DaemonFiles _files = new();

    [Fact]
    public async Task A_machine_that_can_run_a_node_is_told_so_and_nothing_is_left_behind()
    {
        await using var check = FulcrumProcess.Start(_files.Directory, _files.Flags("check", 1), ("TMPDIR", _files.Directory), ("DOTNET_EnableDiagnostics", "0"));
        Assert.Equal(0, await check.Exit());
        await check.Says("This machine can run a node.");
        await check.Says("A test instance ran");
        Assert.Equal([_files.FlockFilePath], Directory.GetFileSystemEntries(_files.Directory));
    }

    [Fact]
    public void The_check_of_a_join_leaves_the_units_directory_to_systemd_and_sends_nobody_to_root()
    {
        Assert.Equal(Verdict.Ok, SocketCheck.Look("/proc/none/reeve.sock", unitDirectory: "/proc/none").Verdict);
        Assert.Equal(Verdict.Warn, SocketCheck.Look("/proc/other/reeve.sock", unitDirectory: "/proc/none").Verdict);
        Assert.Equal(Verdict.Warn, SocketCheck.Look("/proc/none/reeve.sock", unitDirectory: null).Verdict);
        Assert.DoesNotContain("as root", InstanceCheck.WithoutRoot(isRepeatedAsRoot: true).Text, StringComparison.Ordinal);
        Assert.Contains("as root", InstanceCheck.WithoutRoot(isRepeatedAsRoot: false).Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_settings_that_a_system_would_refuse_are_told_in_the_daemons_words()
    {
        await using var check = FulcrumProcess.Start(
            _files.Directory, [.. _files.Flags("check", 1), CheckCommand.ForJoin],
            ("CRUX__METRICS", "9464"), ("CRUX__DNS", "localhost"), ("CRUX__INSTANCENETWORK", "10.0.0.0/8"));
        Assert.Equal(3, await check.Exit());
        await check.Says("FAIL  configuration   --metrics is '9464'");
        await check.Says("FAIL  configuration   --dns needs a loopback address");
        await check.Says("FAIL  configuration   --instance-network: '10.0.0.0/8'");
    }

    [Fact]
    public void The_ports_of_metrics_and_dns_are_tried()
    {
        using var taken = new TcpListener(IPAddress.Parse(_files.AddressOf(1)), 0);
        taken.Start();
        var options = new Node.CruxNodeOptions { Metrics = $"{taken.LocalEndpoint}", Dns = $"{taken.LocalEndpoint}" };
        Assert.Equal([Verdict.Fail, Verdict.Fail], SystemsCheck.Look(options).Select(finding => finding.Verdict));

        Assert.Empty(SystemsCheck.Look(new()));
    }

    [Fact]
    public async Task A_temporary_folder_that_can_not_be_used_is_only_a_warning()
    {
        await using var check = FulcrumProcess.Start(_files.Directory, _files.Flags("check", 1), ("TMPDIR", "/proc/none"));
        Assert.Equal(0, await check.Exit());
        await check.Says("No test instance was started");
    }

    [Fact]
    public async Task Everything_wrong_is_told_at_once_with_its_remedy()
    {
        File.SetUnixFileMode(_files.FlockFilePath, File.GetUnixFileMode(_files.FlockFilePath) | UnixFileMode.OtherRead);
        await using var check = FulcrumProcess.Start(
            _files.Directory,
            ["check", "--flock", "mill", "--flock-file", _files.FlockFilePath, "--address", "192.0.2.1", "--state", "/proc/crux", "--json"]);
        Assert.Equal(3, await check.Exit());
        using var report = JsonDocument.Parse(check.Output);
        Assert.False(report.RootElement.GetProperty("ok").GetBoolean());
        var failed = report.RootElement.GetProperty("findings").EnumerateArray()
            .Where(finding => finding.GetProperty("verdict").GetString() == "fail")
            .ToDictionary(finding => finding.GetProperty("check").GetString()!, finding => finding.GetProperty("text").GetString()!);
        Assert.Contains("--bloc", failed["configuration"], StringComparison.Ordinal);
        Assert.Contains("chmod 600", failed["flock file"], StringComparison.Ordinal);
        Assert.Contains("--address", failed["address"], StringComparison.Ordinal);
        Assert.Contains("--state", failed["state"], StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_node_that_runs_already_is_found_by_its_ports_and_its_socket()
    {
        await using var running = FulcrumProcess.Start(_files.Directory, _files.Flags("run", 1));
        await running.Says("serves on");
        await using var check = FulcrumProcess.Start(_files.Directory, _files.Flags("check", 1));
        Assert.Equal(3, await check.Exit());
        await check.Says("ss -ulpn");
        await check.Says("ss -tlpn");
        await check.Says("A fulcrum answers on");
    }

    /// <summary>Of each it said that all was well. The first two meant 24 and 12 days, and the start failed at the others.</summary>
    [Theory]
    [InlineData("CRUX__KEYPERIOD", "24:00:00", "write a number with a unit")]
    [InlineData("CRUX__KEYPERIOD", "12", "write a number with a unit")]
    [InlineData("CRUX__SOCKETGROUPROLE", "3", "Crux:SocketGroupRole is '3'")]
    [InlineData("CRUX__SOCKETGROUPROLE", "View,Operate", "write the name of a role")]
    [InlineData("CRUX__RACK", "ääääääääääääääääääääääääääääääääää", "at most 64 bytes")]
    [InlineData("LOGGING__LOGLEVEL__DEFAULT", "Info", "write one of Trace, Debug, Information")]
    public async Task A_setting_that_does_not_mean_what_it_seems_to_is_told(string key, string value, string lesson)
    {
        await using var check = FulcrumProcess.Start(_files.Directory, _files.Flags("check", 1), (key, value));
        Assert.Equal(3, await check.Exit());
        await check.Says(lesson);
    }

    [Theory]
    [InlineData("state1", "state1 is no directory")]
    [InlineData("1.sock", "is no socket")]
    [InlineData("1.sock/file", "is no socket")]
    [InlineData("state1/flock/tests/mill/vote", "vote is damaged")]
    [InlineData("state1/flock/tests/mill/group/rules", "rules is damaged")]
    public async Task A_file_that_a_start_would_stumble_over_is_told(string name, string lesson)
    {
        var path = Path.Combine(_files.Directory, name);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        Plumbing.DurableFile.Create(path, "rubbish"u8);
        await using var check = FulcrumProcess.Start(_files.Directory, _files.Flags("check", 1));
        Assert.Equal(3, await check.Exit());
        await check.Says(lesson);
    }

    /// <summary>The first was left out without a word; the second, which any user can do to a file that all may read, kept the node from starting.</summary>
    [Fact]
    public async Task Settings_are_read_though_their_file_is_hidden_and_somebody_has_locked_it()
    {
        var path = Path.Combine(_files.Directory, ".fulcrum.json");
        await File.WriteAllTextAsync(path, """{ "Crux": { "Rakc": "r1" } }""", TestContext.Current.CancellationToken);
        using var locked = File.OpenHandle(path, share: FileShare.None);
        await using var check = FulcrumProcess.Start(_files.Directory, [.. _files.Flags("check", 1), "--config", path]);
        Assert.Equal(0, await check.Exit());
        await check.Says("Nobody reads Crux:Rakc");
    }

    [Theory, InlineData("12h"), InlineData("1.00:00:00"), InlineData("12:00")]
    public async Task A_period_has_both_spellings(string period)
    {
        await using var check = FulcrumProcess.Start(_files.Directory, _files.Flags("check", 1), ("CRUX__KEYPERIOD", period));
        Assert.Equal(0, await check.Exit());
    }

    [Fact]
    public async Task A_setting_outside_its_section_is_named()
    {
        await File.WriteAllTextAsync(Path.Combine(_files.Directory, "appsettings.json"), """{ "SocketRole": "View" }""", TestContext.Current.CancellationToken);
        await using var check = FulcrumProcess.Start(_files.Directory, _files.Flags("check", 1));
        await check.Says("Nobody reads SocketRole (it belongs inside");
    }

    [Fact]
    public async Task A_value_in_the_place_of_a_section_is_named()
    {
        await using var check = FulcrumProcess.Start(_files.Directory, _files.Flags("check", 1), ("CRUX__ETCD", "https://127.0.0.1:2379"));
        await check.Says("Nobody reads Crux:Etcd as a single value");
    }

    [Fact]
    public async Task A_typing_error_in_a_setting_is_a_warning()
    {
        await using var check = FulcrumProcess.Start(_files.Directory, _files.Flags("check", 1), ("CRUX__RAKC", "r1"));
        Assert.Equal(0, await check.Exit());
        await check.Says("Nobody reads Crux:RAKC");
    }

    [Fact]
    public async Task What_crux_services_and_clients_read_is_no_typing_error()
    {
        await using var check = FulcrumProcess.Start(
            _files.Directory, _files.Flags("check", 1),
            ("CRUX__HOST", "10.0.0.7"), ("CRUX__OPERATOR_KEY", "prod.operator"), ("CRUX__RESCANPERIOD", "00:00:05"), ("CRUX__HOLDPERIOD", "00:00:30"), ("CRUX__LABELS__TIER", "gold"));
        Assert.Equal(0, await check.Exit());
        await check.Says("This machine can run a node.");
        Assert.DoesNotContain("Nobody reads", check.Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(null, "It is not there.")]
    [InlineData("0 web\n1000\n", "Line 2: after the user or cgroup come the names")]
    public async Task A_map_of_identities_that_a_start_would_refuse_is_told(string? map, string problem)
    {
        var path = Path.Combine(_files.Directory, "identities");
        if (map is not null)
            await File.WriteAllTextAsync(path, map, TestContext.Current.CancellationToken);
        await using var check = FulcrumProcess.Start(_files.Directory, [.. _files.Flags("check", 1), "--identities", path]);
        Assert.Equal(3, await check.Exit());
        await check.Says("FAIL  identities");
        await check.Says(problem);
    }

    [Fact]
    public async Task A_list_that_is_given_as_one_text_is_a_list()
    {
        await using var check = FulcrumProcess.Start(_files.Directory, _files.Flags("check", 1), ("CRUX__CONTACTS", "10.9.0.7, 10.9.1.x"));
        Assert.Equal(3, await check.Exit());
        await check.Says("10.9.1.x");
    }

    [Fact]
    public async Task A_directory_that_this_user_can_not_make_is_told_with_who_makes_it()
    {
        var closed = Directory.CreateDirectory(Path.Combine(_files.Directory, "closed"), UnixFileMode.UserRead | UnixFileMode.UserExecute).FullName;
        await using var check = FulcrumProcess.StartWithoutPrivileges(_files.Directory, _files.Flags("check", 1, closed));
        Assert.Equal(3, await check.Exit());
        await check.Says($"install -d -m 700 -o {Environment.UserName} {closed}/state1");
        await check.Says("warn  socket");
        await check.Says("FAIL  state");
    }

    [Fact]
    public async Task Settings_that_this_user_may_not_read_are_told()
    {
        var settings = Path.Combine(_files.Directory, "appsettings.json");
        await File.WriteAllTextAsync(settings, "{}", TestContext.Current.CancellationToken);
        File.SetUnixFileMode(settings, UnixFileMode.None);
        await using var check = FulcrumProcess.StartWithoutPrivileges(_files.Directory, _files.Flags("check", 1));
        Assert.Equal(3, await check.Exit());
        await check.Says($"Access to the path '{settings}' is denied.");
    }

    [Fact]
    public async Task Contacts_of_flags_replace_those_of_the_configuration_and_the_own_address_is_passed_over()
    {
        await using var check = FulcrumProcess.Start(
            _files.Directory,
            [.. _files.Flags("check", 1), "--contact", "127.9.0.7", "--contact", "127.9.0.8:4000", "--contact", _files.AddressOf(1)],
            ("CRUX__CONTACTS__0", "127.9.0.9"));
        Assert.Equal(0, await check.Exit());
        await check.Says("and at 127.9.0.7:23123, 127.9.0.8:4000.");
    }

    [Theory]
    [InlineData("""["127.9.0.7", "127.9.0.8"]""", "CRUX__CONTACTS__0", "127.9.0.9", "and at 127.9.0.9:23123.")]
    [InlineData("\"127.9.0.7\"", "CRUX__CONTACTS__0", "127.9.0.9", "and at 127.9.0.9:23123.")]
    [InlineData("""["127.9.0.7"]""", "CRUX__CONTACTS", "", "looked for nowhere")]
    public async Task The_list_of_the_later_source_counts_alone(string inFile, string key, string value, string words)
    {
        await File.WriteAllTextAsync(
            Path.Combine(_files.Directory, "appsettings.json"),
            $$"""{ "Crux": { "Address": "{{_files.AddressOf(1)}}", "Ranges": ["{{_files.AddressOf(1)}}/32"], "Contacts": {{inFile}} } }""", TestContext.Current.CancellationToken);
        await using var check = FulcrumProcess.Start(_files.Directory, ["check", "--state", _files.Directory, "--socket", Path.Combine(_files.Directory, "1.sock")], (key, value));
        await check.Says(words);
    }

    [Fact]
    public async Task A_mistyped_flag_after_a_list_is_no_item_of_it()
    {
        await using var check = FulcrumProcess.Start(_files.Directory, [.. _files.Flags("check", 1), "--contact", "127.9.0.7", "--adress"]);
        Assert.Equal(2, await check.Exit());
    }

    [Fact]
    public async Task A_contact_that_the_flock_cannot_speak_to_is_told()
    {
        await using var check = FulcrumProcess.Start(_files.Directory, _files.Flags("check", 1), ("CRUX__CONTACTS__0", "fe80::1"));
        Assert.Equal(3, await check.Exit());
        await check.Says("'fe80::1' is an IPv6 address of one link");
    }

    public void Dispose() => _files.Dispose();
}
