using System.Security.Cryptography;
using Crux.Machines.Flock.Authority;
using Crux.Machines.Flock.Durable;
using Crux.Machines.Flock.Keys;
using Crux.Node.Flock;
using Crux.Node.Groups;
using Crux.Node.Security;
using Crux.Services.Trust;

namespace Crux.Node;

/// <summary>Whether what a node has kept of its flock goes with the flock file that it is given.</summary>
public static class KeptState
{
    /// <summary>Reads the flock's state and the rules as a start would. Changes nothing.</summary>
    /// <param name="options">Valid ones.</param>
    /// <param name="file">Null where it can't be read: then nothing is compared with it.</param>
    /// <exception cref="NodeStartException">A start would be refused; the message says what to do.</exception>
    public static void Check(CruxNodeOptions options, FlockFile? file)
    {
        ArgumentNullException.ThrowIfNull(options);
        var bloc = new BlocId(options.Bloc);
        var memory = FlockStore.Peek(options.StateDirectory, bloc, options.Flock);
        if (file is null)
            return;
        // Any key checks signatures, and the node may have none yet.
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var signer = new P256NodeSigner(key);
        try
        {
            RefuseOtherRoot(options, memory, file, signer);
            TrustDriver.Read(FileGroupStore.Peek(options.StateDirectory, bloc, options.Flock), file.OperatorPublicKey, signer);
        }
        catch (FlockMemoryException problem)
        {
            throw new NodeStartException($"{problem.Message} {FlockStore.Cure(problem.Kind)}", problem);
        }
        catch (GroupStoreException problem)
        {
            throw new NodeStartException(problem.Message, problem);
        }
    }

    internal static void RefuseOtherRoot(CruxNodeOptions options, FlockMemory memory, FlockFile file, INodeSigner signer)
    {
        if (KeptAuthority.IsOf(memory, file.OperatorPublicKey, signer))
            return;
        throw new NodeStartException(
            $"{options.FlockFile} names another root key than the one that sealed {options.FlockId}, or gave it orders, by what {options.StateDirectory} holds: the operators and keys of that flock would live on. "
            + "Put back the flock file that belongs to this state; or, for a new flock, give the node an empty state directory.");
    }
}
