namespace Crux.Compose.Reading;

/// <summary>Takes the services that <c>--skip</c> names out of a project, and out of what the others wait for.</summary>
internal sealed class SkippedServices(IReadOnlyList<string> names, MessageLog log)
{
    /// <param name="leftOut">The services whose profiles are off. The skipped ones are added.</param>
    public void Remove(Node root, Dictionary<string, Node> leftOut)
    {
        if (names.Count == 0 || root["services"]?.Fields is not { } services)
            return;
        var known = services.Keys.Concat(leftOut.Keys).ToList();
        foreach (var name in names)
        {
            if (!known.Contains(name))
            {
                var text =
                    $"--skip names '{name}', which is no service of the project. It has: {string.Join(", ", known)}";
                log.Add(MessageKind.Error, root["services"]!.Place, "", "unknown service", text);
            }
            else if (services.Remove(name, out var service))
            {
                leftOut[name] = service;
                log.Add(MessageKind.Note, service.Place, name, "skipped", "It is left out, because --skip names it.");
            }
        }
        foreach (var (name, service) in services)
            Detach(name, service);
    }

    private void Detach(string name, Node service)
    {
        foreach (var skipped in names)
            service["depends_on"]?.Fields?.Remove(skipped);
        service["links"]?.Items?.RemoveAll(link => names.Contains(link.Text?.Split(':')[0]));

        // Without the other's network or volumes it would start, but outside a VPN or without its data.
        if (
            service["network_mode"] is { } mode
            && mode.Text?.Split(':', 2) is ["service", var owner]
            && names.Contains(owner)
        )
            Refuse(name, service, "network_mode", owner);
        var lenders = service["volumes_from"]?.Items?.Select(item => item.Text?.Split(':')[0]) ?? [];
        if (lenders.FirstOrDefault(names.Contains) is { } lender)
            Refuse(name, service, "volumes_from", lender);
    }

    private void Refuse(string name, Node service, string key, string skipped)
    {
        var text = $"'{key}' needs '{skipped}', which is skipped. Add --skip {name}, or remove '{key}'.";
        log.Add(MessageKind.Error, service[key]!.Place, name, "skipped", text);
        // Otherwise the translators would report the same problem again.
        service.Fields!.Remove(key);
    }
}
