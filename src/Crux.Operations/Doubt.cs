using System.Security.Cryptography;
using System.Text;

namespace Crux.Operations;

/// <summary>Something that a node says and does not prove, and on which an order would rest.</summary>
/// <param name="What">What it says, and how to find out whether that is so.</param>
/// <param name="Id">Stands for just this: who has looked into one claim lets no other pass with it.</param>
internal sealed record Doubt(string What, Id128 Id)
{
    /// <summary>One whose words say all that is claimed. Every node that claims the same raises the same.</summary>
    public Doubt(string what) : this(what, Id128.Read(SHA256.HashData(Encoding.UTF8.GetBytes(what))))
    {
    }

    public bool IsAmong(IEnumerable<string> believed) => believed.Contains(Id.ToString(), StringComparer.OrdinalIgnoreCase);

    /// <summary>Ends the command, unless its id is among those of <c>--believe</c>.</summary>
    /// <exception cref="Failure">It is not.</exception>
    public void Raise(IEnumerable<string> believed)
    {
        if (!IsAmong(believed))
            throw new Failure(ExitCode.Refused, $"Nothing was signed: {What} If the node is right, add --believe {Id}");
    }
}
