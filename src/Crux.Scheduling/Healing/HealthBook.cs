using System.Collections.Immutable;

namespace Crux.Scheduling.Healing;

/// <summary>The last <see cref="ServiceHealth"/> of each service that has had trouble. <see cref="Copy"/> takes constant time.</summary>
public sealed class HealthBook
{
    private ImmutableDictionary<string, ServiceHealth> _services = [];

    public ServiceHealth this[string service]
    {
        get => _services.GetValueOrDefault(service, ServiceHealth.Untroubled);
        set =>
            _services = ReferenceEquals(value, ServiceHealth.Untroubled)
                ? _services.Remove(service)
                : _services.SetItem(service, value);
    }

    public HealthBook Copy() => (HealthBook)MemberwiseClone();
}
