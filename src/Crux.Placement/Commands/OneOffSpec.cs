using Crux.Contracts.Instances;
using Crux.Intent.Lists;
using Crux.Launcher.Launching;
using Crux.Launcher.Networks;

namespace Crux.Placement.Commands;

/// <summary>Turns the spec of a service's instance into that of a one-off instance. It does no IO.</summary>
public static class OneOffSpec
{
    private const string PortPrefix = "port.";

    /// <summary>Whether a command follows the container's entry point. An <c>exec</c> line is the service's own command, and is replaced.</summary>
    public static bool HasEntrypoint(ListedService service) =>
        service.IsImage && service.Statement.Program is { Executable: null } or { EntrypointArguments: not null };

    /// <summary>It keeps the image, the environment, the files, the volumes, the limits and the names that it may call.</summary>
    /// <param name="user">Empty for the service's.</param>
    /// <param name="suffix">A few random letters or digits.</param>
    /// <exception cref="InstanceRefusedException">A plain program can't have another user.</exception>
    public static InstanceSpec Of(ListedService service, int index, string user, string suffix)
    {
        var spec = service.SpecFor($"crux.one-off.{service.Name}.{suffix}", index);
        spec.OneOff = true;
        KeepOnlyEntrypoint(spec, service);
        RemoveSupervision(spec);
        RemovePorts(spec);
        BorrowVolumes(spec);
        LeaveNames(spec, suffix);
        if (user.Length > 0)
            SetUser(spec, user);
        return spec;
    }

    /// <summary>Says in which folder each of the list's volumes is, as proctor does for an instance of its own.</summary>
    public static void SetOwners(InstanceSpec spec, IEnumerable<VolumeId> ids)
    {
        foreach (var volume in spec.NamedVolumes.Where(volume => volume.Owner.Length == 0))
            volume.Owner = ids.First(id => id.Name == volume.Name).Owner;
    }

    // The names of the service and of its instance must lead there, and not to this one.
    private static void LeaveNames(InstanceSpec spec, string suffix)
    {
        if (spec is { PrivateNetwork: true, HostName: "" })
            spec.HostName = $"{NetworkLayout.InstanceNameOf(spec)}-{suffix}";
        var ofServices = spec.Uses.Select(use => use.Name).ToHashSet();
        foreach (
            var own in spec.Hosts.Where(host => host.Address.Length == 0 && ofServices.Contains(host.Name)).ToList()
        )
            spec.Hosts.Remove(own);
    }

    // Nothing that the launcher gets can start the service itself.
    private static void KeepOnlyEntrypoint(InstanceSpec spec, ListedService service)
    {
        var count = 1 + (service.Statement.Program.EntrypointArguments?.Count ?? 0);
        List<Template> kept = HasEntrypoint(service) ? [.. spec.Command.Take(count)] : [new()];
        spec.Command.Clear();
        spec.Command.AddRange(kept);
        spec.Function = "";
    }

    private static void RemoveSupervision(InstanceSpec spec)
    {
        spec.Restart = RestartPolicy.Never;
        spec.Job = false;
        spec.Exclusive = false;
        spec.StopFirst = false;
        spec.SelfRegistering = false;
        spec.DrainWithinMs = 0;
        spec.Check = null;
        spec.ClearChangeSignal();
        spec.Container?.ImageCheck = ImageCheckUse.Never;
        // It has the caller's streams.
        spec.Container?.OpenInput = false;
        spec.Container?.Terminal = false;
    }

    // The variables keep their numbers, so that a client finds the service's own port in them.
    private static void RemovePorts(InstanceSpec spec)
    {
        var numbers = spec.Ports.ToDictionary(port => PortPrefix + port.Name, port => $"{port.Number}");
        var templates = spec
            .Command.Concat(spec.Environment.Select(variable => variable.Value))
            .Concat(spec.Files.Select(file => file.Content));
        foreach (var part in templates.SelectMany(template => template.Parts))
        {
            if (numbers.TryGetValue(part.Variable, out var number))
                part.Literal = number;
        }
        foreach (var port in spec.Ports)
        {
            var value = new Template { Parts = { new TemplatePart { Literal = $"{port.Number}" } } };
            spec.Environment.Insert(0, new() { Name = CommandLine.PortVariable(port.Name), Value = value });
        }
        spec.Ports.Clear();
    }

    // The service's instance keeps the uids of its volumes. This one gets its own, and sees the files as a second user does.
    private static void BorrowVolumes(InstanceSpec spec)
    {
        foreach (var volume in spec.Volumes)
            spec.NamedVolumes.Add(new VolumeSpec(volume) { Owner = spec.SlotName });
        spec.Volumes.Clear();
    }

    private static void SetUser(InstanceSpec spec, string user)
    {
        if (!spec.Image)
            throw new InstanceRefusedException("Only a container has several users. Leave out --user.");
        spec.Container ??= new();
        spec.Container.User = user;
    }
}
