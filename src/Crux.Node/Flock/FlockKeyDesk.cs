using Crux.Machines.Flock.Keys;
using Crux.Services.Operator;

namespace Crux.Node.Flock;

/// <summary>Asks the flock's loop after its keys.</summary>
internal sealed class FlockKeyDesk(FlockDriver flock) : IKeyDesk
{
    public Task<KeyReport> ReadAsync(CancellationToken cancellationToken) =>
        flock.AskAsync((machine, now, outbox) => machine.AskKeys(now, outbox)).WaitAsync(cancellationToken);

    public Task<OfferedSecret?> OfferSecretAsync(ReadOnlyMemory<byte> secret, CancellationToken cancellationToken) =>
        flock.AskAsync((machine, now, _) => machine.OfferSecret(now, secret.Span)).WaitAsync(cancellationToken);
}
