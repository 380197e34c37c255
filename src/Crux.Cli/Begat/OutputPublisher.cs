using Crux.Cli.Files;
using Crux.Intent.Muster;
using Crux.Placement.Muster;

namespace Crux.Cli.Begat;

/// <summary>Carries out a rule's <c>publish</c>.</summary>
internal static class OutputPublisher
{
    /// <summary>Returns the new instance; null if these bytes are published already.</summary>
    /// <param name="name">An instance, or an api whose next version is taken.</param>
    public static async Task<string?> PublishAsync(CommandRun run, NodeConnection node, string keyPath, string path, string name, CancellationToken cancellationToken)
    {
        if (!InstanceName.TryParse(name, out var instance, out _))
        {
            var newest = (await MusterLookup.ListAsync(node, new ListMusterRequest { Api = name }, cancellationToken)).Select(it => it.Record).MaxBy(record => InstanceName.Parse(record.Instance));
            instance = InstanceName.Parse(newest is null ? $"{name}_1" : MusterRules.NextAfter(newest.Instance));
            using var progress = new ProgressLine(run.Terminal);
            using var packed = (await Publisher.PackAsync(path, keyPath, instance, exec: null, function: null, progress, cancellationToken)).Item2;
            if (packed.Checksum.ToString() == newest?.Checksum)
                return null;
        }
        return (await Publisher.RunAsync(run, node, keyPath, path, instance, exec: null, function: null, arch: null, cancellationToken)).Created ? instance.ToString() : null;
    }
}
