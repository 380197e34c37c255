using Crux.Contracts.Instances;
using Crux.Khan.Model;

namespace Crux.Scheduling.Envoys;

/// <summary>The manifest values that an envoy has set. No operator signs them, so a node takes only the keys that the signed statement names.</summary>
public static class EnvoyValues
{
    public static string KeyOf(string service, string key) => $"{service}/{key}";

    /// <summary>By application, for all instances of a share.</summary>
    public static IEnumerable<(string App, string Key, string Value)> Of(StoredShare? share) =>
        (share?.Assignments ?? [])
            .SelectMany(it => it.Spec.EnvoyKeys.Select(key => (it.Assignment.Service, key)))
            .Distinct()
            .Select(it =>
                (it.Service, it.key, share?.Duties?.EnvoyValues.GetValueOrDefault(KeyOf(it.Service, it.key)) ?? "")
            );

    /// <summary>A copy of <paramref name="spec"/> with the present values in place of their variables.</summary>
    public static InstanceSpec Bind(InstanceSpec spec, StoredShare? share)
    {
        if (spec.EnvoyKeys.Count == 0)
            return spec;
        var service = share?.Assignments.FirstOrDefault(it => it.Spec.Id == spec.Id)?.Assignment.Service ?? "";
        return Bind(spec, key => share?.Duties?.EnvoyValues.GetValueOrDefault(KeyOf(service, key)));
    }

    /// <summary>The same with the value of each key; null if the envoy has set none.</summary>
    public static InstanceSpec Bind(InstanceSpec spec, Func<string, string?> valueOf)
    {
        spec = spec.Clone();
        Template[] templates =
        [
            .. spec.Command,
            .. spec.Check?.Command ?? [],
            .. spec.Environment.Select(variable => variable.Value),
            .. spec.Files.Select(file => file.Content),
        ];
        foreach (
            var part in templates
                .SelectMany(template => template.Parts)
                .Where(part => part.Variable.StartsWith(TemplateText.ManifestPrefix, StringComparison.Ordinal))
        )
            part.Literal = valueOf(part.Variable[TemplateText.ManifestPrefix.Length..]) ?? "";
        return spec;
    }
}
