namespace Crux.Operations;

/// <summary>Connects to the named node, or else to a remembered member of its flock.</summary>
/// <remarks>Only the connecting is tried on several nodes. A call goes to the one that was chosen and is not repeated, so no change is sent twice.</remarks>
internal sealed class NodeFailover(RemoteNode named, FlockContacts contacts, SessionOptions options, ICaller caller)
{
    /// <summary>So long the first node has to itself, and so long each further one. Earlier attempts go on.</summary>
    private static readonly TimeSpan FirstLead = TimeSpan.FromSeconds(1),
        FurtherLead = TimeSpan.FromMilliseconds(250);

    /// <exception cref="Failure">No node answers; it says what is wrong with the first.</exception>
    public async Task<Stream> ConnectAsync(CancellationToken cancellationToken)
    {
        var candidates = ListCandidates();
        var attempts = new List<Task<Stream>>();
        using var race = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var winner = await RaceAsync(candidates, attempts, race.Token);
        // Before the others are cancelled, so that this is the node's own failure.
        var failure = attempts[0].Exception?.InnerException as Failure;
        await race.CancelAsync();
        await ((Task)Task.WhenAll(attempts)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        foreach (var late in attempts.Where(attempt => attempt != winner && attempt.IsCompletedSuccessfully))
            await (await late).DisposeAsync();

        if (winner is not null)
        {
            NoteAnswer(candidates[attempts.IndexOf(winner)], candidates[0], failure);
            return await winner;
        }
        cancellationToken.ThrowIfCancellationRequested();
        if (failure is null || candidates.Count == 1)
            return await attempts[0];
        throw new Failure(failure.ExitCode, $"No remembered member of the flock answers. {failure.Message}");
    }

    // Null stands for the named node.
    private List<FlockContact?> ListCandidates()
    {
        // Read each time, so that a running dashboard stops trusting a node as soon as it is revoked.
        var known = KnownNodes.Of(options.KeyPath!);
        var trusted = contacts.Members.Where(it => known.Contains(it.Id) && it.Address != $"{named.Address}").ToList();
        List<FlockContact?> all = [trusted.Find(member => member == contacts.Current), null, .. trusted];
        return [.. all.Distinct()];
    }

    private async Task<Task<Stream>?> RaceAsync(
        List<FlockContact?> candidates,
        List<Task<Stream>> attempts,
        CancellationToken cancellationToken
    )
    {
        var open = new List<Task>();
        do
        {
            Task? lead = null;
            if (attempts.Count < candidates.Count)
            {
                attempts.Add(ConnectAsync(candidates[attempts.Count], cancellationToken));
                open.Add(attempts[^1]);
                lead = Task.Delay(attempts.Count == 1 ? FirstLead : FurtherLead, cancellationToken);
            }
            var ended = await Task.WhenAny(lead is null ? open : [.. open, lead]);
            if (ended != lead && ended.IsCompletedSuccessfully)
                return (Task<Stream>)ended;
            open.Remove(ended);
        } while ((open.Count > 0 || attempts.Count < candidates.Count) && !cancellationToken.IsCancellationRequested);
        return null;
    }

    private async Task<Stream> ConnectAsync(FlockContact? contact, CancellationToken cancellationToken)
    {
        if (contact is null)
            return await named.ConnectAsync(cancellationToken);
        // Pinned to that one id: the key may also know the nodes of another flock.
        using var other = new RemoteNode(contact.Address, options.KeyPath, contact.Id, options.Timeout)
        {
            IsForHorde = named.IsForHorde,
        };
        return await other.ConnectAsync(cancellationToken);
    }

    private void NoteAnswer(FlockContact? answered, FlockContact? first, Failure? failure)
    {
        if (!contacts.NoteAnswer(answered))
            return;
        // A refusal may be about the node's identity, which the operator must hear of.
        var reason = failure is { ExitCode: ExitCode.Refused } ? failure.Message : $"{NameOf(first)} does not answer.";
        caller.LogWarning($"{reason} Asking {NameOf(answered)} instead.");
    }

    private string NameOf(FlockContact? contact) =>
        contact is null ? $"{named.Address}" : $"{Words.Printable(contact.Name)} at {contact.Address}";
}
