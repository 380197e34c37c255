using System.Text;
using Crux.Node.Systems;
using Crux.Node.Tests.Systems;
using Crux.Store.Wire;
using Crux.System.Tests.Lab;

namespace Crux.Store.Tests;

/// <summary>Shorthands for real nodes that run group info.</summary>
internal static class InfoFlock
{
    public static readonly TimeSpan Limit = TimeSpan.FromSeconds(90);

    /// <summary>Calls wait long, since the test machine may be slow.</summary>
    public static readonly GroupInfoOptions Patient = new()
    {
        CallTimeout = Limit,
        WarnAfter = TimeSpan.FromSeconds(1),
    };

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public static SystemEntry Entry(GroupInfoOptions options) =>
        new("info", context => new GroupInfoSystem(context, options));

    public static GroupInfoSystem Info(this SystemsFlock flock, int number) =>
        flock[number].GetSystem<GroupInfoSystem>();

    public static Task<InfoOutcome> PutAsync(this IGroupInfo info, string key, string value) =>
        info.CommitAsync(new([], [new(key, Encoding.UTF8.GetBytes(value))]), Cancel);

    public static async Task<string?> ReadAsync(this IGroupInfo info, string key) =>
        await info.GetAsync(key, Cancel) is { } entry ? Encoding.UTF8.GetString(entry.Value.Span) : null;

    public static async Task<StoreStatus> StatusAsync(this GroupInfoSystem info) =>
        (await info.AskAsync(new Request { Status = new() }, Cancel)).Status;

    public static int NumberOf(KeeperStatus status) => int.Parse(status.Keeper.Name[1..], null);

    /// <summary>Waits until exactly these nodes are voters that have every entry.</summary>
    public static Task WhenKeepersAreAsync(this GroupInfoSystem info, params int[] numbers) =>
        Eventually.HoldsAsync(
            Limit,
            async () =>
                (await info.StatusAsync()).Keepers is var keepers
                && keepers.Select(NumberOf).Order().SequenceEqual(numbers.Order())
                && keepers.All(it => it is { Keeper.Learner: false, Lost: false, Behind: 0 })
                    ? null
                    : keepers.ToString(),
            Cancel
        );

    public static Task WhenWarnedAsync(this GroupInfoSystem info, string text) =>
        Eventually.HoldsAsync(
            Limit,
            () =>
                string.Join(' ', info.Warnings) is var all && all.Contains(text, StringComparison.Ordinal)
                    ? null
                    : $"warnings: {all}",
            Cancel
        );

    public static string FolderOf(this SystemsFlock flock, int number, string name) =>
        Directory.GetDirectories(Path.Combine(flock.Folder, $"n{number}"), name, SearchOption.AllDirectories).Single();
}
