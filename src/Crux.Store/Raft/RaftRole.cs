namespace Crux.Store.Raft;

/// <summary>What a replica does in its term.</summary>
internal enum RaftRole
{
    Follower,
    PreCandidate,
    Candidate,
    Leader,
}
