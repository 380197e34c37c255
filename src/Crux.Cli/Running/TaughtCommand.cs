using System.CommandLine;
using Crux.Cli.Text;

namespace Crux.Cli.Running;

/// <summary>A command with its examples and traits. Its help and its entry in the reference are made from these.</summary>
internal class TaughtCommand(string name, string description, Traits traits = Traits.None, string? checkWith = null)
    : Command(name, description)
{
    /// <summary>Shown under the help: a command line, and what it is for.</summary>
    public IReadOnlyList<(string Line, string Purpose)> Examples { get; init; } = [];

    /// <summary>The command that shows whether this one took effect although it timed out.</summary>
    public string? CheckWith => checkWith;

    public bool IsInHorde => Has(Traits.InHorde) || Parents.OfType<TaughtCommand>().Any(parent => parent.IsInHorde);

    /// <summary>Null for a command that runs no operation, such as <c>crux sim</c>. The API serves only those that have one.</summary>
    public IBinding? Binding { get; private set; }

    /// <summary>Whether it signs something with the operator's key.</summary>
    public bool NeedsKey { get; private set; }

    public void NeedKey(GlobalOptions options)
    {
        Add(options.Believe);
        NeedsKey = true;
    }

    /// <summary>Makes it run an operation with the request that <paramref name="read"/> makes.</summary>
    public Binding<TRequest> Reads<TRequest>(Terminal terminal, GlobalOptions options, Func<Values, TRequest> read)
    {
        SetAction(
            (parsed, cancellationToken) => new CommandRun(terminal, options, parsed).CallAsync(cancellationToken)
        );
        return Reads(read);
    }

    /// <summary>The same for a command that only the API has.</summary>
    public Binding<TRequest> Reads<TRequest>(Func<Values, TRequest> read)
    {
        var binding = new Binding<TRequest>(read);
        Binding = binding;
        return binding;
    }

    public bool Has(Traits trait) => (traits & trait) != 0;
}
