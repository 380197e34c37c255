using Crux.Node.Flock;

namespace Crux.Operations.Flock;

/// <summary>Gives this machine a new node identity at its next start. No node may run.</summary>
public static class IdentityRenewal
{
    private const string KeyFile = "node.key";

    public static async Task<Outcome<NewIdentityJson>> RenewAsync(
        Session session,
        string state,
        CancellationToken cancellationToken
    )
    {
        var path = Path.Combine(state, KeyFile);
        if (await AnswersAsync(session, cancellationToken))
            throw new Failure(
                ExitCode.Refused,
                $"A node answers at {session.Options.SocketPath}: it would keep its identity. Stop it first with 'systemctl stop fulcrum'."
            );
        var aside = $"{path}.replaced";
        try
        {
            // Not File.Exists: that says no of what one may not look at.
            File.GetAttributes(path);
            if (FlockStore.IsInUse(state))
                throw new Failure(
                    ExitCode.Refused,
                    $"A fulcrum runs with the state in {state}: it would keep its identity. Stop it first with 'systemctl stop fulcrum'."
                );
            for (var i = 1; File.Exists(aside); i++)
                aside = $"{path}.replaced-{i}";
            File.Move(path, aside);
        }
        catch (Exception missing) when (missing is FileNotFoundException or DirectoryNotFoundException)
        {
            throw new Failure(
                ExitCode.Refused,
                $"There is no node key at {path}: fulcrum makes one at its next start. If it keeps its state elsewhere, name that with --state."
            );
        }
        catch (UnauthorizedAccessException)
        {
            throw new Failure(ExitCode.Refused, $"You may not change {state}. Run it with sudo.");
        }
        var answer = new NewIdentityJson(aside);
        session.Warn(
            $"On a cloned disk, the original machine still uses that key: 'shred -u {aside}' once this machine is back in its flock."
        );
        return answer;
    }

    private static async Task<bool> AnswersAsync(Session session, CancellationToken cancellationToken)
    {
        try
        {
            (await NodeSocket.ConnectAsync(session.Options.SocketPath, session.Timeout, cancellationToken)).Dispose();
            return true;
        }
        catch (Failure)
        {
            return false;
        }
    }
}
