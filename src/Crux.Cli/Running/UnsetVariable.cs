using System.CommandLine;

namespace Crux.Cli.Running;

/// <summary>What a shell makes of a variable that nobody set: an empty word. It is refused where nothing means everything, or something else.</summary>
internal static class UnsetVariable
{
    public static Option<T> Refuse<T>(Option<T> option)
    {
        option.Validators.Add(result =>
        {
            if (result.Tokens is [{ Value: "" }])
                result.AddError($"{option.Name} is empty. Perhaps a variable is not set");
        });
        return option;
    }

    public static Argument<T> Refuse<T>(Argument<T> argument)
    {
        argument.Validators.Add(result =>
        {
            if (result.Tokens is [{ Value: "" }])
                result.AddError($"{argument.Name} is empty. Perhaps a variable is not set");
        });
        return argument;
    }
}
