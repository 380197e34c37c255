using Crux.Pastiche.Cache;
using Crux.Pastiche.Holders;

namespace Crux.Pastiche.Swarm;

/// <summary>The parts of a node that all its downloads share.</summary>
internal sealed record SwarmContext(
    FileStore Store,
    CacheSpace Space,
    PieceClient Client,
    Tracker Tracker,
    HolderLookup Lookup,
    FileNetwork Network,
    BadSenders BadSenders,
    PasticheReporter Reporter
);
