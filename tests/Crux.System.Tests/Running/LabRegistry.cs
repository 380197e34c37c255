namespace Crux.System.Tests.Running;

/// <summary>Debian's registry on the loopback of one node.</summary>
internal static class LabRegistry
{
    public const string Address = "127.0.0.1:5000";

    public static string SettingsFor(string storage) =>
        $"version: 0.1\nstorage: {{filesystem: {{rootdirectory: {storage}}}}}\nhttp: {{addr: '{Address}'}}\n";

    public static void Start(RunningFlock flock, OperatorShell shell)
    {
        flock.Write("registry.yml", SettingsFor(flock.Flock.Lab.Directory.In("registry")));
        shell.Start("exec docker-registry serve registry.yml");
    }

    /// <param name="layout">An OCI layout in the lab's folder.</param>
    public static Task PushAsync(OperatorShell shell, string layout, string tag) =>
        shell.UntilAsync($"skopeo copy -q --dest-tls-verify=false oci:$LAB/{layout} docker://{Address}/{tag}");
}
