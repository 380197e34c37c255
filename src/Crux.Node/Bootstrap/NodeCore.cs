using System.Security.Cryptography;
using Crux.Machines.Flock;
using Crux.Machines.Flock.Durable;
using Crux.Machines.Flock.Keys;
using Crux.Node.Confab;
using Crux.Node.Flock;
using Crux.Node.Groups;
using Crux.Node.Security;
using Crux.Plumbing;
using Crux.Services.Operator;
using Crux.Services.Trust;
using Microsoft.Extensions.Logging;

namespace Crux.Node.Bootstrap;

/// <summary>
/// What a node needs to be a member, and all that can refuse its start: its files and its ports. Its flock may run before the
/// <see cref="NodeParts"/> are made, so a file that is read only there would have a refused node come and go at each try (ADR 0069).
/// </summary>
internal sealed record NodeCore(NodeIdentity Identity, NodeDoors Doors, FlockDriver Flock, NodeMemory Memory) : IAsyncDisposable
{
    /// <summary>The version of this build.</summary>
    public static string DaemonVersion => RunningBuild.Version;

    /// <summary>The members, as every other part of the node sees them.</summary>
    public IMembership Members { get; init; } = Flock;

    /// <summary>What the flock has told since <see cref="Memory"/> was read.</summary>
    public NewsQueues News { get; } = new(Flock);

    /// <inheritdoc cref="AddressPlan.OtherNetworks"/>
    public IReadOnlyList<OtherNetwork> OtherNetworks { get; private init; } = [];

    /// <summary>Reads the node's files and takes its ports; nothing is sent yet.</summary>
    /// <exception cref="NodeStartException">The options, a file or the network don't allow it; the message says what to do.</exception>
    public static async Task<NodeCore> OpenAsync(CruxNodeOptions options, INodeNetwork network, OperatorEvents events, MonotonicClock clock, ILoggerFactory loggers)
    {
        if (options.Problems() is { Count: > 0 } problems)
            throw new NodeStartException(string.Join(Environment.NewLine, problems));
        NodeIdentity? identity = null;
        IConfab? confab = null;
        NodeDoors? doors = null;
        FlockMachine? machine = null;
        FlockStore? store = null;
        try
        {
            var file = FlockFile.Read(options.FlockFile);
            identity = NodeIdentity.Load(options.StateDirectory);
            var bloc = new BlocId(options.Bloc);
            store = FlockStore.Open(options.StateDirectory, bloc, options.Flock);
            KeptState.RefuseOtherRoot(options, store.Memory, file, identity.Signer);
            var plan = AddressPlan.Make(options.Address, options.Port, options.Ranges, options.Contacts);
            confab = network.Open(plan);
            // All of them first: a node that others have seen and that can't answer them is worse than one that failed to start.
            doors = NodeDoors.Take(confab.Address, options.Socket);
            // Pinned, or the collector would leave copies that nobody wipes.
            var bootSecret = GC.AllocateArray<byte>(FlockSelf.BootSecretBytes, pinned: true);
            RandomNumberGenerator.Fill(bootSecret);
            var self = new FlockSelf
            {
                Name = options.Name,
                Address = confab.Address,
                PublicKey = identity.PublicKey,
                BootSecret = bootSecret,
                StartedAt = (uint)Math.Clamp(DateTimeOffset.UtcNow.ToUnixTimeSeconds(), 0, uint.MaxValue),
                Rack = options.Rack,
                Version = DaemonVersion,
                Attributes = MachineFacts.Read(),
            };
            machine = new FlockMachine(
                self,
                new FlockCredentials(options.Flock, bloc, file.Secret) { OperatorPublicKey = file.OperatorPublicKey },
                new FlockOptions { Ranges = [.. plan.Neighbourhood], Contacts = [.. plan.Contacts] },
                identity.Signer,
                new AesFrameCipherSource(),
                BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong))),
                clock.Now(),
                store.Memory);
            CryptographicOperations.ZeroMemory(bootSecret);
            var flock = new FlockDriver(machine, confab, store, clock, loggers) { Scheduled = options.Precedence && confab is UdpConfab ? new CallingThread() : null };
            var keys = KeyBookFile.Read(FlockStore.DirectoryOf(options.StateDirectory, bloc, options.Flock), out var keysProblem);
            var group = FileGroupStore.Open(options.StateDirectory, bloc, options.Flock);
            ArrivalRecord.Begin(group, machine.Sealing.Uuid);
            var memory = new NodeMemory(
                group, TrustDriver.Read(group, file.OperatorPublicKey, identity.Signer), machine.Sealing.Uuid, machine.RememberedOrders, file.OperatorPublicKey, LocalNames.Open(options.Identities),
                AuditFile.Open(options.StateDirectory, bloc, options.Flock), keys, keysProblem, HealthJournalFile.Open(options.StateDirectory, bloc, options.Flock));
            var reporter = new BootReporter(loggers.CreateLogger(BootReporter.Category), events);
            foreach (var damage in memory.Problems.Concat(store.Problems))
                reporter.Damaged(damage);
            return new NodeCore(identity, doors, flock, memory) { OtherNetworks = plan.OtherNetworks };
        }
        catch (Exception problem)
        {
            machine?.Dispose();
            store?.Dispose();
            identity?.Dispose();
            doors?.Dispose();
            if (confab is not null)
                await confab.DisposeAsync();
            if (problem is FlockFileException or ConfabException)
                throw new NodeStartException(problem.Message, problem);
            if (problem is FlockMemoryException unreadable)
                throw new NodeStartException($"{unreadable.Message} {FlockStore.Cure(unreadable.Kind)}", problem);
            if (problem is GroupStoreException lost)
                throw new NodeStartException(lost.Message, problem);
            throw;
        }
    }

    /// <summary>Says goodbye where nobody has, and gives everything back.</summary>
    public async ValueTask DisposeAsync()
    {
        await Flock.DisposeAsync();
        Doors.Dispose();
        Identity.Dispose();
    }
}
