using System.CommandLine;
using Crux.Operations;

namespace Crux.Cli.Running;

/// <summary>The steps before any operation, which the command line and the API share.</summary>
/// <param name="path">Such as <c>node drain</c>.</param>
internal sealed class CallSetup(TaughtCommand command, string path, Values values)
{
    public OperationFacts Facts => new(path, command.CheckWith, command.NeedsKey, command.IsInHorde);

    /// <exception cref="Failure">A value can't be used, or the key is missing.</exception>
    public Call Read(SessionOptions options)
    {
        try
        {
            var call = command.Binding!.Read(values);
            return command.NeedsKey && options.KeyPath is null ? throw Session.MissingKey() : call;
        }
        catch (Failure misuse) when (misuse.ExitCode == ExitCode.Usage)
        {
            throw new Failure(ExitCode.Usage, $"{misuse.Message.TrimEnd('.')}. See 'crux {path} --help'.");
        }
    }

    /// <summary>Adds the horde, and what the operator has agreed to.</summary>
    /// <param name="horde">The one that the caller has named for this command.</param>
    /// <param name="defaultHorde">The one in which the caller works otherwise.</param>
    /// <exception cref="Failure">The command takes no horde, or the name is not valid.</exception>
    public SessionOptions Complete(SessionOptions options, Call call, string? horde, string? defaultHorde)
    {
        var ignoresHorde = !call.NeedsNode && !command.IsInHorde;
        var chosen = ignoresHorde ? "" : HordeChoice.Of(path, command.IsInHorde, call.Horde ?? horde, defaultHorde);
        if (command.Has(Traits.ChangesNamed) && FirstWord() is { } name)
            HordeChoice.DemandShortName(path, name);
        return options with
        {
            Horde = chosen,
            Contacts = command.Has(Traits.OnNamedNode) ? null : options.Contacts,
            Believed = ValueOf<string[]>(GlobalOptions.BelieveName) ?? [],
            AllowsStop = ValueOf<bool>(GlobalOptions.AllowStopName),
            IsDryRun = ValueOf<bool>("--dry-run"),
        };
    }

    private string? FirstWord() =>
        command.Arguments.FirstOrDefault() switch
        {
            Argument<string> one when values.Has(one) => values.Get(one),
            Argument<string[]> many when values.Has(many) => values.Get(many)?.FirstOrDefault(),
            _ => null,
        };

    private T? ValueOf<T>(string name) =>
        command.Options.FirstOrDefault(it => it.Name == name) is Option<T> option ? values.Get(option) : default;
}
