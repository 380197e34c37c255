using Crux.System.Tests.Running;

namespace Crux.System.Tests.Compatibility;

/// <summary>A list that gains a service at each apply. Whichever release applies it, its earlier statements must stay as they run.</summary>
internal sealed class GrowingList(RunningFlock flock, TracedPrograms programs, string name, string firstStatements)
{
    /// <summary>The names of the added services begin with this.</summary>
    public const string AddedPrefix = "added-";

    private string _text = firstStatements;
    private int _added;

    /// <summary>Adds a service with an instance on each node, so that every dean must accept the list.</summary>
    public async Task GrowAsync(OperatorShell shell)
    {
        var service = $"{AddedPrefix}{name}{++_added}";
        _text += $"\nrun {service} on all {{ exec \"{programs.Service}\" }}";
        await shell.RunAsync($"crux apply {flock.Write($"{name}.khan", _text)} --wait");
        Assert.Equal(flock.Nodes.Count, programs.ReadStarts().Count(start => start == $"{service}_0"));
    }
}
