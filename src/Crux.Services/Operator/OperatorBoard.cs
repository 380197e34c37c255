using System.Security.Cryptography.X509Certificates;
using Crux.Machines.Flock.Authority;
using Crux.Services.Hordes;

namespace Crux.Services.Operator;

/// <summary>Who may give orders and look, as this node knows it now: what connections from a distance hang on.</summary>
/// <remarks>Thread-safe.</remarks>
public sealed class OperatorBoard(ReadOnlyMemory<byte> rootKey)
{
    private readonly Id128? _root = rootKey.IsEmpty ? null : OperatorRoster.KeyOf(rootKey.Span);
    private volatile OperatorRoster _roster = OperatorRoster.Empty;

    /// <summary>Raised after every change.</summary>
    public event Action? Changed;

    /// <summary>The root operator's public key, as SubjectPublicKeyInfo; empty if the flock has none.</summary>
    public ReadOnlyMemory<byte> RootKey { get; } = rootKey;

    /// <summary>The operators beside the root key.</summary>
    public OperatorRoster Roster => _roster;

    /// <summary>Null on a node without that system. Set it before the servers start.</summary>
    public IHordeAccess? Hordes { get; set; }

    /// <summary>Has the connections of former guests closed.</summary>
    public void ReviewGuests() => Changed?.Invoke();

    /// <summary>Whether a key is that of an operator or of a horde's guest.</summary>
    public bool MayConnect(Id128 key) => RoleOf(key) != OperatorRole.None || Hordes?.IsGuest(key) == true;

    /// <summary>The roles by which a signature about a service is judged: for one of a horde, its deployers count too.</summary>
    public async Task<Func<Id128, OperatorRole>> RolesAboutAsync(string fullName, CancellationToken cancellationToken)
    {
        if (Hordes is null || HordeNames.HordeOf(fullName) is not { Length: > 0 } horde)
            return RoleOf;
        await Hordes.LoadAsync(cancellationToken);
        return Hordes.DeployersOf(horde);
    }

    /// <summary>Puts up who it is from now on.</summary>
    public void Show(OperatorRoster roster)
    {
        ArgumentNullException.ThrowIfNull(roster);
        if (roster.Operators.SequenceEqual(_roster.Operators))
            return;
        _roster = roster;
        Changed?.Invoke();
    }

    /// <summary>What the holder of a key may do; <see cref="OperatorRole.None"/> for a stranger's.</summary>
    public OperatorRole RoleOf(Id128 key) => key == _root ? OperatorRole.Root : _roster.Find(key)?.Role ?? OperatorRole.None;

    /// <summary>What the holder of a key is called.</summary>
    public string NameOf(Id128 key) => key == _root ? "root" : _roster.Find(key)?.Name ?? Hordes?.NameOf(key) ?? key.ToString()[..8];

    /// <summary>What stands for the key that a certificate shows.</summary>
    public static Id128 KeyOf(X509Certificate2 certificate)
    {
        ArgumentNullException.ThrowIfNull(certificate);
        return OperatorRoster.KeyOf(certificate.PublicKey.ExportSubjectPublicKeyInfo());
    }
}
